//! `plasmid agent`: a long-lived node, with an optional HTTP server.
//!
//! `server` accepts connections, `routes` passes each request that `access` allows to `keys` or
//! `feed`, and those call the node through `state`.

mod access;
mod address;
mod feed;
mod json;
mod keys;
mod log;
mod query;
mod reply;
mod routes;
mod server;
mod state;
mod token;

use std::error::Error;
use std::future::pending;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::thread;

use plasmid::{Node, NodeBuilder};
use serde_json::json;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::oneshot;

use crate::agent::access::Access;
use crate::agent::state::State;
use crate::agent::token::Token;
use crate::text::escaped;

/// The arguments of `plasmid agent`.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Serve the live page, /metrics and /healthz at a port (8080), or at an IP address and a port
    ///
    /// A port alone means 127.0.0.1. Any address other than loopback needs a token, from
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

    #[arg(from_global)]
    json: bool,
}

/// Runs the node until the process gets SIGINT or SIGTERM, or the node fails.
pub(crate) fn run(args: Args, builder: NodeBuilder) -> Result<(), Box<dyn Error>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut terminate = signal(SignalKind::terminate())?;
        // An agent that cannot serve must fail before it joins the cluster.
        let http = args.http.map(|address| listen(address, &args)).transpose()?;
        let node = Arc::new(builder.start()?);
        let address = http.as_ref().map(|(listener, _)| listener.local_addr()).transpose()?;
        // The agent also works if nobody reads its output.
        let _ = io::stdout().write_all(introduction(&node, address, &args)?.as_bytes());

        let serve = async {
            let Some((listener, access)) = http else { return pending().await };
            server::run(listener, access, State::new(node.clone(), args.allow_writes)?).await
        };
        let serve_until_signal = async {
            tokio::select! {
                _ = interrupt.recv() => Ok(()),
                _ = terminate.recv() => Ok(()),
                result = serve => result,
            }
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
    outcome.and(closed.map_err(Into::into))
}

/// Opens the HTTP port, and decides who may use it.
fn listen(address: SocketAddr, args: &Args) -> Result<(TcpListener, Access), String> {
    let token = Token::read(args.http_token_file.as_deref())?;
    let access = Access::new(address, token, args.http_host.clone())?;
    let listener = server::bind(address)
        .map_err(|error| format!("cannot serve HTTP at {address}: {error}"))?;
    Ok((listener, access))
}

/// Says who the agent is, and where it can be reached.
fn introduction(
    node: &Node,
    http: Option<SocketAddr>,
    args: &Args,
) -> Result<String, plasmid::Error> {
    let names = |host: &plasmid::core::Host| (escaped(host.id()), escaped(&host.config().cluster));
    let (id, cluster) = node.host().read(names)?;
    let addresses: Vec<_> = node.addresses().iter().map(SocketAddr::to_string).collect();
    let page = http.map(address::url);
    if args.json {
        let all = json!({ "cluster": cluster, "id": id, "addresses": addresses, "page": page });
        return Ok(format!("{all}\n"));
    }
    let addresses = match addresses.is_empty() {
        true => "unknown until a peer connects".to_owned(),
        false => addresses.join(" "),
    };
    let mode = if args.allow_writes { "" } else { " (read-only)" };
    let page = page.map(|url| format!("page       {url}{mode}\n")).unwrap_or_default();
    Ok(format!("cluster    {cluster}\nid         {id}\naddresses  {addresses}\n{page}"))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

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
