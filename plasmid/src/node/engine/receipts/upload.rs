//! Notices an *upload*: a backlog on each route from this node's machine to another one.
//!
//! Each further peer that a wait asked then would take another copy over the same uplink. So the
//! waits leave an upload to the routes, until another machine has confirmed. The slow link can also
//! be that of the routes' peers, so the waits do that for at most [`UPLOAD`].
//!
//! Only the gateway has those routes. Its siblings learn of the upload from its notices.

use std::time::Duration;

use crate::node::engine::context::{Command, Context};
use crate::node::engine::layout::Layout;
use crate::node::engine::times::UPLOAD;

#[derive(Debug, Default)]
pub(super) struct Upload {
    /// Whether this node's own routes carry the upload.
    is_sending: bool,
    /// When this node has noticed the upload.
    since: Option<Duration>,
}

impl Upload {
    pub(super) const fn is_sending(&self) -> bool {
        self.is_sending
    }

    pub(super) fn holds_waits(&self, now: Duration) -> bool {
        self.since.is_some_and(|since| now < since + UPLOAD)
    }

    /// Gives an upload its full time again, however long it has lasted.
    pub(super) const fn on_closing(&mut self) {
        self.since = None;
    }

    pub(super) fn poll(&mut self, layout: &Layout, cx: &mut Context) {
        let routes = layout.routed().filter_map(|id| cx.links.get(id));
        let mut remote = routes.filter(|link| !link.ends.is_local()).peekable();
        let is_sending = remote.peek().is_some() && remote.all(|link| link.is_uploading(cx.now));
        if is_sending != self.is_sending {
            self.is_sending = is_sending;
            cx.ask(Command::TellUpload(is_sending));
        }
        let relay = layout.relay_link().and_then(|id| cx.links.get(id));
        let notice = relay.and_then(|link| link.notice.as_ref());
        let is_told = notice.is_some_and(|notice| notice.is_uploading);
        if is_sending || is_told {
            self.since.get_or_insert(cx.now);
        } else {
            self.since = None;
        }
    }
}
