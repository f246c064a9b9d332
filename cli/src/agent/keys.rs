//! Reads and writes one whole value.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::{Duration, UNIX_EPOCH};

use http_body_util::BodyExt as _;
use hyper::StatusCode;
use hyper::body::{Body as _, Incoming};
use hyper::header::{CONTENT_RANGE, ETAG, HeaderValue, IF_MATCH, IF_NONE_MATCH};
use hyper::http::request::Parts;
use plasmid::View;

use crate::agent::query::Query;
use crate::agent::reply::{self, Refusal, Reply};
use crate::agent::state::AgentState;
use crate::text::parse_time;

/// A value, and the time that is left of its TTL.
struct Stored {
    value: Vec<u8>,
    ttl: Option<Duration>,
}

impl Stored {
    fn shared(view: &View, key: &[u8]) -> Option<Stored> {
        let value = view.get_shared(key)?.to_vec();
        let end = view.shared_write(key)?.end_ms.map(Duration::from_millis);
        let now = UNIX_EPOCH.elapsed().unwrap_or_default();
        Some(Stored { value, ttl: end.map(|end| end.saturating_sub(now)) })
    }

    /// The entity tag. It omits the deadline, so that renewing a lease does not disturb an editor.
    fn tag(&self) -> String {
        let mut hasher = DefaultHasher::new();
        (&self.value, self.ttl.is_some()).hash(&mut hasher);
        format!("\"{:016x}\"", hasher.finish())
    }
}

/// `GET /shared?key=`
pub(super) async fn get_shared(head: &Parts, state: &AgentState) -> Result<Reply, Refusal> {
    let key = Query::of(&head.uri).required("key")?;
    get(state, move |view| Stored::shared(view, &key)).await
}

/// `GET /own?member=&key=`
pub(super) async fn get_own(head: &Parts, state: &AgentState) -> Result<Reply, Refusal> {
    let query = Query::of(&head.uri);
    let member = query.required("member")?;
    let key = query.required("key")?;
    let find = move |view: &View| {
        Some(Stored { value: view.participant(&member)?.get(&key)?.to_vec(), ttl: None })
    };
    get(state, find).await
}

async fn get(
    state: &AgentState,
    find: impl FnOnce(&View) -> Option<Stored> + Send + 'static,
) -> Result<Reply, Refusal> {
    let Some(stored) = state.read(|node| node.host().read(|host| find(host.view()))).await? else {
        return Err(Refusal::new(StatusCode::NOT_FOUND, "The key has no value."));
    };
    let tag = HeaderValue::try_from(stored.tag()).expect("a tag is ASCII");
    let mut reply = reply::whole("application/octet-stream", stored.value);
    reply.headers_mut().insert(ETAG, tag);
    if let Some(ttl) = stored.ttl {
        let milliseconds = u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX);
        reply.headers_mut().insert("plasmid-ttl-ms", milliseconds.into());
    }
    Ok(reply)
}

/// `PUT /shared?key=[&ttl=]`
pub(super) async fn put(
    head: &Parts,
    body: Incoming,
    state: &AgentState,
) -> Result<Reply, Refusal> {
    check_writable(state)?;
    if head.headers.contains_key(CONTENT_RANGE) {
        let text = "The body must be the whole value, so Content-Range is not allowed.";
        return Err(Refusal::new(StatusCode::BAD_REQUEST, text));
    }
    let query = Query::of(&head.uri);
    query.refuse_others(&["key", "ttl"])?;
    let key = query.required("key")?;
    let ttl = Ttl::parse(query.text("ttl").as_deref())?;
    let value = receive(body, state.max_value_bytes).await?;
    write(head, state, key, Write::Set { value, ttl }).await
}

/// `DELETE /shared?key=`
pub(super) async fn delete(head: &Parts, state: &AgentState) -> Result<Reply, Refusal> {
    check_writable(state)?;
    write(head, state, Query::of(&head.uri).required("key")?, Write::Delete).await
}

enum Write {
    Set { value: Vec<u8>, ttl: Ttl },
    Delete,
}

enum Ttl {
    Never,
    /// The new value expires when the current one would.
    Keep,
    After(Duration),
}

impl Ttl {
    fn parse(text: Option<&str>) -> Result<Ttl, Refusal> {
        match text {
            None => Ok(Ttl::Never),
            Some("keep") => Ok(Ttl::Keep),
            Some(text) => parse_time(text).map(Ttl::After).map_err(|cause| {
                Refusal::new(StatusCode::BAD_REQUEST, format!("The TTL is invalid: {cause}."))
            }),
        }
    }
}

fn check_writable(state: &AgentState) -> Result<(), Refusal> {
    let text = "The agent is read-only. Start it with --allow-writes.";
    if state.allows_writes { Ok(()) } else { Err(Refusal::new(StatusCode::FORBIDDEN, text)) }
}

/// Reads a body, and refuses it as soon as it is known to exceed `limit`.
async fn receive(mut body: Incoming, limit: u64) -> Result<Vec<u8>, Refusal> {
    let mut value = Vec::new();
    while (value.len() as u64).saturating_add(body.size_hint().lower()) <= limit {
        match body.frame().await {
            None => return Ok(value),
            Some(Ok(frame)) => value.extend_from_slice(frame.data_ref().map_or(&[], |data| data)),
            Some(Err(_)) => {
                return Err(Refusal::new(StatusCode::BAD_REQUEST, "The value is incomplete."));
            }
        }
    }
    let text = format!("The value is too large. The limit `value_bytes` is {limit}.");
    Err(Refusal::new(StatusCode::PAYLOAD_TOO_LARGE, text))
}

/// Checks the request's conditions and writes, without letting a peer's write come in between.
async fn write(
    head: &Parts,
    state: &AgentState,
    key: Vec<u8>,
    write: Write,
) -> Result<Reply, Refusal> {
    let wanted = head.headers.get(IF_MATCH);
    let unwanted = head.headers.get(IF_NONE_MATCH);
    let wanted = wanted.cloned();
    let unwanted = unwanted.cloned();
    let work = move |host: &mut plasmid::core::Host| {
        let conflict = |text| Err(Refusal::new(StatusCode::PRECONDITION_FAILED, text));
        let current = Stored::shared(host.view(), &key);
        let matches = |tags| current.as_ref().is_some_and(|current| is_listed(current, tags));
        if wanted.as_ref().is_some_and(|tags| !matches(tags)) {
            return conflict("The key was changed or deleted since it was read.");
        }
        if unwanted.as_ref().is_some_and(matches) {
            return conflict("The key already has a value.");
        }
        let is_ignored = match &write {
            Write::Delete => host.holds_totals(&key),
            Write::Set { value, .. } => host.ignores_set(&key, value),
        };
        if is_ignored {
            let text = "The key holds totals, so it cannot be set or deleted. To end totals, use \
                        `plasmid clear`.";
            return Err(Refusal::new(StatusCode::CONFLICT, text));
        }
        let result = match write {
            Write::Delete => host.delete_shared(&key).map(drop),
            Write::Set { value, ttl } => {
                let ttl = match (ttl, current) {
                    (Ttl::Never, _) => None,
                    (Ttl::After(ttl), _) => Some(ttl),
                    (Ttl::Keep, Some(current)) => current.ttl,
                    (Ttl::Keep, None) => return conflict("The key is gone, and so is its TTL."),
                };
                host.set_shared(&key, &value, ttl).map(drop)
            }
        };
        result.map_err(|error| plasmid::Error::from(error).into())
    };
    state.write(|node| node.host().change(work)).await??;
    Ok(reply::whole(reply::TEXT, ""))
}

/// Whether a header such as `If-Match` names this value.
fn is_listed(stored: &Stored, tags: &HeaderValue) -> bool {
    let own = stored.tag();
    // A proxy that compresses a reply marks its tag as weak.
    let mut tags = tags.to_str().unwrap_or("").split(',').map(str::trim);
    tags.any(|tag| tag == "*" || tag.trim_start_matches("W/") == own)
}
