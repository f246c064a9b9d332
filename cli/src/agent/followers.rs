//! `GET /follow`: keeps the published keys up to date, and decides who may follow them.
//!
//! Anybody who reaches this route may read it. So its answers are fixed texts, which name no
//! address, id or key.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use hyper::header::{
    CONNECTION, HeaderValue, ORIGIN, SEC_WEBSOCKET_PROTOCOL, SEC_WEBSOCKET_VERSION,
};
use hyper::{Request, StatusCode};
use plasmid::{Host, Publisher};
use tokio::sync::{Mutex, Semaphore, watch};
use tokio::time::{sleep, timeout};
use tokio_tungstenite::tungstenite::handshake::server::create_response;

use crate::agent::log;
use crate::agent::reply::{self, Refusal, Reply};
use crate::agent::state::AgentState;
use crate::agent::websocket::{CLOSE_TIMEOUT, Session};

/// The delay after a failed update. The next attempt reads all published keys.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// What the operator has chosen to publish, and to whom.
pub(super) struct Publication {
    pub(super) prefix: Vec<u8>,
    pub(super) origins: Vec<String>,
    pub(super) max_followers: u32,
}

pub(super) struct Followers {
    publication: Publication,
    publisher: Arc<Mutex<Publisher>>,
    /// Whether the publisher has the cluster's keys. Each change of a key is announced here too.
    is_serving: watch::Sender<bool>,
    places: Arc<Semaphore>,
}

/// The result of one update of the publisher.
struct Update {
    is_ready: bool,
    has_changed: bool,
    warning: Option<String>,
}

impl Followers {
    pub(super) fn new(host: &Host, publication: Publication) -> Result<Self, plasmid::Error> {
        Ok(Followers {
            publisher: Arc::new(Mutex::new(Publisher::new(host, &publication.prefix)?)),
            is_serving: watch::Sender::new(false),
            places: Arc::new(Semaphore::new(publication.max_followers as usize)),
            publication,
        })
    }

    /// Passes the node's changes on to the followers. Returns only after an error.
    pub(super) async fn publish(&self, state: &AgentState) -> Result<(), Box<dyn Error>> {
        let wakeups = state.wakeups()?;
        loop {
            match self.update(state).await {
                Ok(()) => wakeups.wait_async().await?,
                Err(plasmid::Error::Host(error)) => {
                    log::warn("update", format!("cannot publish the keys: {error}"));
                    self.is_serving.send_replace(false);
                    sleep(RETRY_DELAY).await;
                }
                Err(error) => return Err(error.into()),
            }
        }
    }

    async fn update(&self, state: &AgentState) -> Result<(), plasmid::Error> {
        let was_serving = *self.is_serving.borrow();
        let publisher = self.publisher.clone();
        let update = state.read(move |node| {
            // Check first. Otherwise the cluster's state could arrive after the update.
            let is_ready = was_serving || node.wait_ready(Duration::ZERO).is_ok();
            let mut publisher = publisher.blocking_lock();
            let has_changed = publisher.update()?;
            Ok(Update { is_ready, has_changed, warning: publisher.take_warning() })
        });
        let Update { is_ready, has_changed, warning } = update.await?;
        if has_changed || is_ready != was_serving {
            self.is_serving.send_replace(is_ready);
        }
        if let Some(warning) = warning {
            log::warn("clash", warning);
        }
        Ok(())
    }

    /// Tells the followers that the agent stops, and waits a moment for them to leave.
    pub(super) async fn close(&self) {
        self.is_serving.send_replace(false);
        let _ = timeout(CLOSE_TIMEOUT, self.is_serving.closed()).await;
    }

    /// The number of followers, for Prometheus.
    pub(super) fn metrics(&self) -> String {
        let count = self.publication.max_followers as usize - self.free_places();
        format!(
            "# HELP plasmid_followers The followers that are connected to this agent.\n\
             # TYPE plasmid_followers gauge\nplasmid_followers {count}\n"
        )
    }

    pub(super) fn free_places(&self) -> usize {
        self.places.available_permits()
    }

    /// Returns the reply to a request. If it admits a follower, also returns its session.
    pub(super) async fn answer(&self, request: Request<()>) -> (Reply, Option<Session>) {
        match self.admit(&request).await {
            Ok((reply, session)) => (reply, Some(session)),
            Err(refusal) => {
                // A careless proxy tunnels all further bytes, which could ask for other routes.
                let mut reply = refusal.into_reply();
                reply.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
                reply.headers_mut().insert(SEC_WEBSOCKET_VERSION, 13.into());
                (reply, None)
            }
        }
    }

    async fn admit(&self, request: &Request<()>) -> Result<(Reply, Session), Refusal> {
        let unavailable = |text| Refusal::new(StatusCode::SERVICE_UNAVAILABLE, text);
        self.check_origin(request)?;
        let handshake = create_response(request).map_err(|_| {
            let text = "This route is a WebSocket. A reverse proxy must use HTTP/1.1, and pass on \
                        the headers Upgrade and Connection.";
            log::warn("handshake", format!("refused a request for /follow. {text}"));
            Refusal::new(StatusCode::BAD_REQUEST, text)
        })?;
        let is_serving = self.is_serving.subscribe();
        if !*is_serving.borrow() {
            return Err(unavailable("The server does not have the keys yet."));
        }
        let place = self.places.clone().try_acquire_owned().map_err(|_| {
            let limit = self.publication.max_followers;
            log::warn("full", format!("refused a follower, because --max-followers is {limit}"));
            unavailable("The server has too many followers.")
        })?;
        let subscription = self.publisher.lock().await.accept();
        let subscription = subscription.map_err(|_| unavailable("The server has stopped."))?;
        let mut reply = handshake.map(|()| reply::whole(reply::TEXT, "").into_body());
        reply
            .headers_mut()
            .extend(first_protocol(request).map(|one| (SEC_WEBSOCKET_PROTOCOL, one)));
        Ok((reply, Session { subscription, is_serving, _place: place }))
    }

    /// Browsers let any page open a WebSocket, but name its origin. Other programs send none.
    ///
    /// The header `Host` does not matter. A page that has pointed its own DNS name at this agent
    /// still has an origin that is not listed.
    fn check_origin(&self, request: &Request<()>) -> Result<(), Refusal> {
        let Some(origin) = request.headers().get(ORIGIN) else { return Ok(()) };
        if self.publication.origins.iter().any(|allowed| allowed == "*" || allowed == origin) {
            return Ok(());
        }
        // A browser hides the refusal from the page, so only the log can explain it.
        let origin = String::from_utf8_lossy(origin.as_bytes());
        log::warn("origin", format!("refused a follower: no --allow-origin names {origin:.100}"));
        let text = "Pages of this origin may not follow. Name it with --allow-origin.";
        Err(Refusal::new(StatusCode::FORBIDDEN, text))
    }
}

/// Returns the first subprotocol that a follower offers, for example to authenticate at a proxy. A
/// browser closes the connection unless the server picks one.
fn first_protocol(request: &Request<()>) -> Option<HeaderValue> {
    let offered = request.headers().get(SEC_WEBSOCKET_PROTOCOL)?.to_str().ok()?;
    offered.split(',').next()?.trim().parse().ok()
}
