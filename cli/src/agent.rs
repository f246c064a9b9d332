//! `plasmid agent`: a long-lived node, with an optional HTTP server.
//!
//! `server` accepts connections, `routes` passes each request that `access` allows to `keys` or
//! `feed`, and those call the node through `state`. `followers` admits the requests for `/follow`,
//! and `websocket` then takes over their connections.

mod access;
mod address;
mod backlog;
mod capacity;
mod feed;
mod followers;
mod json;
mod keys;
mod log;
mod members;
mod query;
mod reply;
mod routes;
mod server;
mod state;
mod token;
mod websocket;

use std::error::Error;
use std::ffi::OsString;
use std::future::pending;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use plasmid::{Node, NodeBuilder, Settings};
use serde_json::json;
use tokio::net::TcpListener;
use tokio::sync::oneshot;

use crate::agent::access::Access;
use crate::agent::followers::{Followers, Publication};
use crate::agent::routes::Site;
use crate::agent::state::AgentState;
use crate::agent::token::Token;
use crate::sys;
use crate::text::escaped;

/// The arguments of `plasmid agent`.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Serve the live page, /metrics and /healthz at a port (8080), or at an IP address and a port
    ///
    /// A port alone means 127.0.0.1. Other users and other machines need a token, from
    /// PLASMID_HTTP_TOKEN or --http-token-file.
    #[arg(long, value_name = "ADDRESS", value_parser = address::parse)]
    http: Option<SocketAddr>,

    /// Let the page set and delete shared keys
    #[arg(long, requires = "http")]
    allow_writes: bool,

    /// Accept this DNS name in URLs, besides localhost and IP addresses. Can be repeated
    #[arg(long, value_name = "NAME", requires = "http", value_parser = address::parse_name)]
    http_host: Vec<String>,

    /// Read the token for HTTP requests from this file, instead of PLASMID_HTTP_TOKEN
    #[arg(long, value_name = "FILE", requires = "http")]
    http_token_file: Option<PathBuf>,

    /// Serve the keys with this prefix at the WebSocket /follow, read-only and without a token
    #[arg(long, value_name = "PREFIX", requires = "http")]
    publish: Option<OsString>,

    /// Let the pages of this origin use /follow, such as https://shop.example. Can be repeated
    #[arg(long, value_name = "ORIGIN", requires = "publish")]
    #[arg(value_parser = address::parse_origin)]
    allow_origin: Vec<String>,

    /// Refuse more followers than this [default: 10000, or as many as open files allow]
    #[arg(long, value_name = "COUNT", requires = "publish")]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    max_followers: Option<u32>,

    #[arg(from_global)]
    json: bool,
}

/// Runs the node until the process is asked to end, or the node fails.
pub(crate) fn run(args: Args, mut settings: Settings) -> Result<(), Box<dyn Error>> {
    if settings.get("gateway").is_none() {
        settings.set("gateway", true)?;
    }
    let has_secret = !settings.config().secrets.is_empty();
    let builder = NodeBuilder::from(settings);
    capacity::reserve_others();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let stop_request = sys::stop_request()?;
        // An agent that cannot serve must fail before it joins the cluster.
        let http = args.http.map(|address| listen(address, &args, has_secret)).transpose()?;
        let publication = publication(&args)?;
        let node = Arc::new(builder.start()?);
        let address = http.as_ref().map(|(listener, _)| listener.local_addr()).transpose()?;
        let introduction = introduction(&node, address, publication.as_ref(), &args)?;
        // The agent also works if nobody reads its output.
        let _ = io::stdout().write_all(introduction.as_bytes());
        let followers = publication.map(|one| Followers::new(node.host(), one)).transpose()?;
        let followers = followers.map(Arc::new);

        let serve = async {
            let Some((listener, access)) = http else { return pending().await };
            let state = Arc::new(AgentState::new(node.clone(), args.allow_writes)?);
            server::run(listener, Site { access, state, followers: followers.clone() }).await
        };
        let serve_until_signal = async {
            let result = tokio::select! {
                () = stop_request => Ok(()),
                result = serve => result,
            };
            if let Some(followers) = &followers {
                followers.close().await;
            }
            result
        };
        supervise(&node, serve_until_signal).await
    })
}

/// Logs the node's events until `work` ends or the node fails, and then closes the node.
async fn supervise(
    node: &Arc<Node>,
    work: impl Future<Output = Result<(), Box<dyn Error>>>,
) -> Result<(), Box<dyn Error>> {
    let (has_stopped, stopped) = oneshot::channel();
    thread::Builder::new().name("plasmid-stderr".into()).spawn(|| {
        loop {
            backlog::STDERR.write_to(io::stderr());
        }
    })?;
    let logged = node.clone();
    let logger = thread::Builder::new()
        .name("plasmid-log".into())
        .spawn(move || has_stopped.send(log::follow(&logged)))?;
    let outcome = tokio::select! {
        result = work => result,
        reason = stopped => Err(format!("the node has stopped: {}", reason?).into()),
    };
    let closed = node.close();
    // The log ends after the warnings of the close.
    let _ = logger.join();
    backlog::STDERR.flush(Duration::from_secs(2));
    outcome.and(closed.map_err(Into::into))
}

/// Opens the HTTP port, and decides who may use it.
fn listen(
    address: SocketAddr,
    args: &Args,
    has_secret: bool,
) -> Result<(TcpListener, Access), String> {
    let token = Token::read(args.http_token_file.as_deref())?;
    let access = Access::new(address, token, args.http_host.clone(), has_secret)?;
    let listener = server::bind(address)
        .map_err(|error| format!("cannot serve HTTP at {address}: {error}"))?;
    Ok((listener, access))
}

/// Decides what followers get, and makes room for their connections.
fn publication(args: &Args) -> Result<Option<Publication>, String> {
    let Some(prefix) = &args.publish else { return Ok(None) };
    // An unset variable in a script must not make every key public.
    if prefix.is_empty() {
        return Err("--publish needs a prefix that is not empty, such as flags/".into());
    }
    Ok(Some(Publication {
        prefix: prefix.as_encoded_bytes().to_vec(),
        origins: args.allow_origin.clone(),
        max_followers: capacity::reserve(args.max_followers)?,
    }))
}

/// Says who the agent is, and where it can be reached.
fn introduction(
    node: &Node,
    http: Option<SocketAddr>,
    publication: Option<&Publication>,
    args: &Args,
) -> Result<String, plasmid::Error> {
    let names = |host: &plasmid::core::Host| (escaped(host.id()), escaped(&host.config().cluster));
    let (id, cluster) = node.host().read(names)?;
    let addresses: Vec<_> = node.addresses().iter().map(SocketAddr::to_string).collect();
    let page = http.map(address::url);
    let follow = http.map(address::follow_url).zip(publication);
    if args.json {
        let mut all = json!({ "cluster": cluster, "id": id, "addresses": addresses, "page": page });
        if let Some((url, publication)) = follow {
            all["follow"] = json!(url);
            all["max_followers"] = json!(publication.max_followers);
        }
        return Ok(format!("{all}\n"));
    }
    let addresses = match addresses.is_empty() {
        true => "unknown until a peer connects".to_owned(),
        false => addresses.join(" "),
    };
    let mode = if args.allow_writes { "" } else { " (read-only)" };
    let page = page.map(|url| format!("page       {url}{mode}\n")).unwrap_or_default();
    let follow =
        follow.map_or(String::new(), |(url, Publication { prefix, max_followers, .. })| {
            format!(
                "follow     {url} (prefix {}, up to {max_followers} followers)\n",
                escaped(prefix)
            )
        });
    Ok(format!("cluster    {cluster}\nid         {id}\naddresses  {addresses}\n{page}{follow}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_agent_fails_when_its_node_stops() {
        let cluster = plasmid::new_secret().expect("random numbers");
        let node = Arc::new(Node::builder(cluster).start().expect("a node"));
        let break_node = async {
            // After a panic, the host refuses every call of its node.
            let host = node.host().clone();
            let _ = thread::spawn(move || host.change(|_| panic!("on purpose"))).join();
            tokio::time::sleep(Duration::from_secs(120)).await;
            Ok(())
        };
        let error = supervise(&node, break_node).await.expect_err("a failure").to_string();
        assert_eq!(error, format!("the node has stopped: {}", plasmid::Error::Panicked));
    }
}
