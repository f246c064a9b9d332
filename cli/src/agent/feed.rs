//! `GET /changes`: the state of the cluster and then its changes, as server-sent events.
//!
//! The agent keeps only a cursor for each client, and reads the next changes when the client has
//! taken the last ones. So a slow client costs no memory. It gets the newest value of each key.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD as BASE64;
use futures_util::{StreamExt as _, stream};
use http_body_util::StreamBody;
use hyper::StatusCode;
use hyper::body::Frame;
use hyper::header::HeaderValue;
use hyper::http::request::Parts;
use plasmid::{Change, Filter, Node};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use crate::agent::json;
use crate::agent::query::Query;
use crate::agent::reply::{self, Refusal, Reply};
use crate::agent::state::AgentState;

/// The number of characters of a value that a change carries, unless the client wants fewer.
const MAX_PREVIEW: usize = 1000;

/// The number of changes that are copied under the node's lock. Each can have a megabyte.
const PAGE_SIZE: usize = 16;

/// An event ends after about this much JSON, or after this many bytes of whole values were read.
const EVENT_BYTES: usize = 64 * 1024;
const READ_BYTES: usize = 4 * 1024 * 1024;

/// The interval at which a client gets the status if it has changed, and otherwise a sign of life.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);

pub(super) async fn follow(head: &Parts, state: &Arc<AgentState>) -> Result<Reply, Refusal> {
    let query = Query::of(&head.uri);
    let preview = query.text("preview").map_or(Ok(MAX_PREVIEW), |text| text.parse());
    let Some(preview) = preview.ok().filter(|preview| *preview <= MAX_PREVIEW) else {
        let text = format!("The parameter `preview` must be a number up to {MAX_PREVIEW}.");
        return Err(Refusal::new(StatusCode::BAD_REQUEST, text));
    };
    // The host answers a cursor that it does not know, such as an empty one, with a reset.
    let last_id = head.headers.get("last-event-id").filter(|id| !id.is_empty());
    let cursor = last_id.map(|id| BASE64.decode(id).unwrap_or_default());

    let is_writable = state.allows_writes;
    let node = state.read(move |node| json::node(node, is_writable)).await?;
    let greeting = format!("retry: 1000\nevent: node\ndata: {node}\n\n");
    let feed = Feed {
        state: state.clone(),
        news: state.subscribe(),
        form: Form { preview, has_times: query.optional("times").is_some() },
        cursor,
        has_more: true,
        is_synced: false,
        status: String::new(),
        status_due: Instant::now(),
    };
    // An error ends the stream. The agent is then closing, and logs the reason.
    let events =
        stream::unfold(feed, |mut feed| async move { Some((feed.next().await.ok()?, feed)) });
    let frames = stream::iter([greeting]).chain(events).map(|text| Ok(Frame::data(text.into())));
    let mut reply = reply::streamed("text/event-stream", StreamBody::new(frames));
    // Without this header, nginx holds events back until its buffer is full.
    reply.headers_mut().insert("x-accel-buffering", HeaderValue::from_static("no"));
    Ok(reply)
}

/// The parts of a change that a client has asked for.
#[derive(Clone, Copy)]
struct Form {
    preview: usize,
    has_times: bool,
}

/// The position of one client.
struct Feed {
    state: Arc<AgentState>,
    news: watch::Receiver<()>,
    form: Form,
    cursor: Option<Vec<u8>>,
    has_more: bool,
    /// Whether the client has caught up once.
    is_synced: bool,
    /// The last status that was sent.
    status: String,
    status_due: Instant,
}

impl Feed {
    /// Waits until there is something to send.
    async fn next(&mut self) -> Result<String, plasmid::Error> {
        loop {
            if Instant::now() >= self.status_due {
                return self.next_status().await;
            }
            if self.has_more || timeout_at(self.status_due, self.news.changed()).await.is_ok() {
                let events = self.next_changes().await?;
                if !events.is_empty() {
                    return Ok(events);
                }
            }
        }
    }

    async fn next_status(&mut self) -> Result<String, plasmid::Error> {
        let status = self.state.read(json::status).await?;
        self.status_due = Instant::now() + STATUS_INTERVAL;
        if status == self.status {
            return Ok(":\n\n".to_owned());
        }
        self.status = status;
        Ok(format!("event: status\ndata: {}\n\n", self.status))
    }

    async fn next_changes(&mut self) -> Result<String, plasmid::Error> {
        let cursor = self.cursor.take();
        let form = self.form;
        let batch = self.state.read(move |node| Batch::read(node, cursor, form)).await?;
        let mut events = String::new();
        if !batch.changes.is_empty() {
            let id = BASE64.encode(&batch.cursor);
            let changes = batch.changes.join(",");
            events = format!("id: {id}\ndata: [{changes}]\n\n");
        }
        if !batch.has_more && !self.is_synced {
            self.is_synced = true;
            events += "event: synced\ndata: {}\n\n";
        }
        self.cursor = Some(batch.cursor);
        self.has_more = batch.has_more;
        Ok(events)
    }
}

/// The changes of one event, as JSON.
struct Batch {
    changes: Vec<String>,
    cursor: Vec<u8>,
    has_more: bool,
}

impl Batch {
    fn read(node: &Node, mut cursor: Option<Vec<u8>>, form: Form) -> Result<Batch, plasmid::Error> {
        let mut changes = Vec::new();
        let mut event_bytes = 0;
        let mut read_bytes = 0;
        loop {
            let page = node.host().next_changes(cursor.as_deref(), PAGE_SIZE, Filter::default())?;
            let times: Vec<_> = node.host().read(|host| {
                page.iter().map(|change| json::times(&change, host.view())).collect()
            })?;
            for (change, times) in page.iter().zip(times) {
                let times = match times {
                    Some(times) if form.has_times => times,
                    _ => Default::default(),
                };
                let text = json::change(&change, &times, form.preview);
                event_bytes += text.len();
                if let Change::Set { value, .. } = change {
                    read_bytes += value.len();
                }
                changes.push(text);
            }
            if !page.more || event_bytes >= EVENT_BYTES || read_bytes >= READ_BYTES {
                return Ok(Batch { changes, cursor: page.cursor, has_more: page.more });
            }
            cursor = Some(page.cursor);
        }
    }
}
