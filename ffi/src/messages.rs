//! Messages between members, and `plasmid_messages`, which reads them.

use std::ffi::c_void;
use std::sync::Mutex;

use plasmid::{Message, MessageKind, Messages};

use crate::boundary::{Input, Out, from_c};
use crate::cancel::in_slices;
use crate::handle::{Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::news::plasmid_news;
use crate::slice::plasmid_slice;
use crate::status::{Failure, PLASMID_TIMED_OUT, plasmid_status};
use crate::tickets::OwnNews;

/// The sender has sent this topic and value.
pub const PLASMID_MESSAGE: u32 = 1;

/// Messages of the sender may be missing here, of any topic.
pub const PLASMID_GAP: u32 = 2;

/// A reader of messages, for one thread at a time. It can outlive its host.
pub struct plasmid_messages {
    inner: Inner<Mutex<MessageReader>>,
}
impl_handle!(plasmid_messages, Mutex<MessageReader>);

pub(crate) struct MessageReader {
    messages: Messages,
    own_news: OwnNews,
    /// The message to which the C program has slices.
    lent: Option<Message>,
}

/// A message or a gap. The slices stay valid until the next call on their reader.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct plasmid_message {
    /// The id of the member that has sent it.
    pub sender: plasmid_slice,
    /// The topic. It is absent in a gap.
    pub topic: plasmid_slice,
    /// The value. It is absent in a gap.
    pub value: plasmid_slice,
    /// `PLASMID_MESSAGE` or `PLASMID_GAP`.
    pub kind: u32,
}

/// Send a message to the readers of all members, including this one. This never waits for a peer.
///
/// Returns `PLASMID_LIMIT` if the topic exceeds `key_bytes`, or if the topic, the value and 192
/// more bytes exceed `value_bytes`. Other errors: as for `plasmid_host_set`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_broadcast(
    host: *mut plasmid_host,
    topic: *const c_void,
    topic_len: usize,
    value: *const c_void,
    value_len: usize,
) -> plasmid_status {
    from_c!(Ref(host), Input(topic, topic_len), Input(value, value_len));
    host.call(|host| Ok(host.broadcast(topic.bytes()?, value.bytes()?)?))
}

/// Like `plasmid_host_broadcast`, but only the readers of one member get the message. All other
/// members carry it, so it is no secret from them.
///
/// Returns `PLASMID_NOT_FOUND` if the host knows no such member.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_send(
    host: *mut plasmid_host,
    member: *const c_void,
    member_len: usize,
    topic: *const c_void,
    topic_len: usize,
    value: *const c_void,
    value_len: usize,
) -> plasmid_status {
    from_c!(Ref(host), Input(member, member_len), Input(topic, topic_len), Input(value, value_len));
    host.call(|host| Ok(host.send(member.bytes()?, topic.bytes()?, value.bytes()?)?))
}

/// Create a reader of the messages that are sent from now on, and whose topics have a prefix. Free
/// `*messages` with `plasmid_messages_free`.
///
/// The host queues up to 32 MiB for the reader. Beyond that, the oldest messages become gaps.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_messages(
    host: *const plasmid_host,
    prefix: *const c_void,
    prefix_len: usize,
    messages: *mut *mut plasmid_messages,
) -> plasmid_status {
    from_c!(Ref(host), Input(prefix, prefix_len), Out(messages));
    host.create(messages, |host| {
        let messages = host.messages(prefix.bytes()?)?;
        Ok(Mutex::new(MessageReader { messages, own_news: OwnNews::default(), lent: None }))
    })
}

/// Wait for the next message or gap, for at most `timeout_ms`. `UINT64_MAX` means no timeout.
/// Signals do not end the wait. After each signal of a `plasmid_news`, an event loop calls this
/// with a timeout of 0 until it returns `PLASMID_TIMED_OUT`.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: there is no message.
/// - `PLASMID_CLOSED`: the host is closed, and the reader has had its last message.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_messages_next(
    messages: *mut plasmid_messages,
    timeout_ms: u64,
    message: *mut plasmid_message,
) -> plasmid_status {
    from_c!(Ref(messages), Out(message));
    in_slices(timeout_ms, |time| {
        messages.call(|mut reader| {
            let place = message.required()?;
            reader.own_news.reset();
            let next = reader.messages.next_timeout(time);
            reader.own_news.is_at_end = !matches!(next, Ok(Some(_)));
            let next =
                next?.ok_or_else(|| Failure::new(PLASMID_TIMED_OUT, "there is no message"))?;
            place.put(lend(reader.lent.insert(next)));
            Ok(())
        })
    })
}

fn lend(message: &Message) -> plasmid_message {
    let is_gap = message.kind() == MessageKind::Gap;
    let [topic, value] =
        [message.topic(), message.value()].map(|it| plasmid_slice::lend((!is_gap).then_some(it)));
    let kind = if is_gap { PLASMID_GAP } else { PLASMID_MESSAGE };
    plasmid_message { sender: plasmid_slice::lend(Some(message.sender())), topic, value, kind }
}

/// Post `ticket` to `news` once, as soon as this reader may have a message. See
/// `plasmid_news_take_ticket`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_messages_post(
    messages: *mut plasmid_messages,
    news: *const plasmid_news,
    ticket: u64,
) -> plasmid_status {
    from_c!(Ref(messages), Ref(news));
    messages.call(|mut reader| {
        let MessageReader { messages, own_news, .. } = &mut *reader;
        own_news.post(|| messages.news(), news, ticket)
    })
}

/// Free a reader of messages, and its queue. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_messages_free(messages: *mut plasmid_messages) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(messages) };
}
