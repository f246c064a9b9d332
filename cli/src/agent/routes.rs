//! Maps each request to its handler. docs/reference/agent.md lists the routes.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hyper::body::Incoming;
use hyper::header::{ALLOW, HeaderValue};
use hyper::{Request, StatusCode};
use plasmid::Distrust;
use tokio::sync::Mutex;

use crate::agent::access::Access;
use crate::agent::followers::Followers;
use crate::agent::reply::{self, Refusal, Reply};
use crate::agent::state::AgentState;
use crate::agent::websocket::Session;
use crate::agent::{feed, keys};

const PROMETHEUS: &str = "text/plain; version=0.0.4; charset=utf-8";
const SCRIPT: &str = "text/javascript; charset=utf-8";

/// Returns the content type and the text of a file of the page.
fn page_file(path: &str) -> Option<(&'static str, &'static str)> {
    Some(match path {
        "/" => ("text/html; charset=utf-8", include_str!("../../page/index.html")),
        "/page/icon.svg" => ("image/svg+xml", include_str!("../../page/icon.svg")),
        "/page/style.css" => ("text/css; charset=utf-8", include_str!("../../page/style.css")),
        "/page/agent.js" => (SCRIPT, include_str!("../../page/agent.js")),
        "/page/cluster.js" => (SCRIPT, include_str!("../../page/cluster.js")),
        "/page/dom.js" => (SCRIPT, include_str!("../../page/dom.js")),
        "/page/editor.js" => (SCRIPT, include_str!("../../page/editor.js")),
        "/page/formats.js" => (SCRIPT, include_str!("../../page/formats.js")),
        "/page/json.js" => (SCRIPT, include_str!("../../page/json.js")),
        "/page/list.js" => (SCRIPT, include_str!("../../page/list.js")),
        "/page/main.js" => (SCRIPT, include_str!("../../page/main.js")),
        "/page/start.js" => (SCRIPT, include_str!("../../page/start.js")),
        "/page/table.js" => (SCRIPT, include_str!("../../page/table.js")),
        "/page/text.js" => (SCRIPT, include_str!("../../page/text.js")),
        _ => return None,
    })
}

/// Everything that the server offers.
pub(super) struct Site {
    pub(super) access: Access,
    pub(super) state: Arc<AgentState>,
    pub(super) followers: Option<Arc<Followers>>,
}

/// What the requests on one connection have asked for.
#[derive(Default)]
pub(super) struct Purpose {
    /// Whether there was a request for a route other than `/follow`.
    pub(super) is_ordinary: AtomicBool,
    /// The follower that takes over the connection after the reply.
    pub(super) follower: Mutex<Option<Session>>,
}

pub(super) async fn answer(
    request: Request<Incoming>,
    site: &Site,
    purpose: &Purpose,
    distrust: Option<&Distrust>,
) -> Reply {
    if request.uri().path() == "/follow"
        && let Some(followers) = &site.followers
    {
        let (reply, session) = followers.answer(request.map(drop)).await;
        *purpose.follower.lock().await = session;
        return reply;
    }
    purpose.is_ordinary.store(true, Ordering::Relaxed);
    let result = match site.access.check(request.uri().path(), request.headers(), distrust) {
        Ok(()) => route(request, site).await,
        Err(refusal) => Err(refusal),
    };
    result.unwrap_or_else(Refusal::into_reply)
}

async fn route(request: Request<Incoming>, site: &Site) -> Result<Reply, Refusal> {
    let (head, body) = request.into_parts();
    let state = &site.state;
    match (head.method.as_str(), head.uri.path()) {
        ("GET" | "HEAD", "/healthz") => health(state).await,
        ("GET" | "HEAD", "/metrics") => {
            let mut text = state.read(|node| Ok(node.metrics())).await?;
            text.extend(site.followers.as_deref().map(Followers::metrics));
            Ok(reply::whole(PROMETHEUS, text))
        }
        ("GET" | "HEAD", "/changes") => feed::follow(&head, state).await,
        ("GET" | "HEAD", "/own") => keys::get_own(&head, state).await,
        ("GET" | "HEAD", "/shared") => keys::get_shared(&head, state).await,
        ("PUT", "/shared") => keys::put(&head, body, state).await,
        ("DELETE", "/shared") => keys::delete(&head, state).await,
        ("GET" | "HEAD", path) => match page_file(path) {
            Some((content_type, text)) => Ok(reply::whole(content_type, text)),
            None => Err(Refusal::new(StatusCode::NOT_FOUND, "There is no such page.")),
        },
        (method, path) => {
            let allowed = if path == "/shared" { "GET, HEAD, PUT, DELETE" } else { "GET, HEAD" };
            let text = format!("The method {method} is not among {allowed}.");
            let mut reply = Refusal::new(StatusCode::METHOD_NOT_ALLOWED, text).into_reply();
            reply.headers_mut().insert(ALLOW, HeaderValue::from_static(allowed));
            Ok(reply)
        }
    }
}

/// Anybody can ask, so the answer omits the node's own reason, which names seeds and files.
async fn health(state: &AgentState) -> Result<Reply, Refusal> {
    let reason = match state.read(|node| node.wait_ready(Duration::ZERO)).await {
        Ok(_) => return Ok(reply::whole(reply::TEXT, "ok\n")),
        Err(plasmid::Error::TimedOut(_)) => "The node waits for the state of its cluster.",
        Err(_) => "The node has stopped.",
    };
    Err(Refusal::new(StatusCode::SERVICE_UNAVAILABLE, reason))
}
