//! Moves the messages between one follower's WebSocket and its subscription.
//!
//! While the socket is full, the session neither reads nor asks for more. So nothing queues up:
//! changes wait in the publisher, and the follower's messages and pings wait in the kernel.

use std::future::ready;
use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use hyper::body::Bytes;
use plasmid::Subscription;
use socket2::SockRef;
use tokio::io::{self, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::{OwnedSemaphorePermit, watch};
use tokio::time::{Instant, MissedTickBehavior, interval_at, sleep, timeout};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::protocol::frame::Frame;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{CloseCode, Data, OpCode};
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message};

/// The time that a follower has to take the reason why its connection ends.
pub(super) const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// A follower that takes no frame for this long loses its place.
const SEND_TIMEOUT: Duration = Duration::from_secs(60);

/// The size of outgoing frames. The library keeps a buffer of the largest frame that it has sent.
const FRAME_BYTES: usize = 8 * 1024;

/// The sizes of the kernel's buffers. Linux doubles them.
const SOCKET_SEND_BYTES: usize = 32 * 1024;
const SOCKET_RECEIVE_BYTES: usize = 4 * 1024;

type Socket = WebSocketStream<TcpStream>;

/// An admitted follower.
pub(super) struct Session {
    pub(super) subscription: Subscription,
    /// Notifies of each change of the published keys. `false` ends the session.
    pub(super) is_serving: watch::Receiver<bool>,
    pub(super) _place: OwnedSemaphorePermit,
}

/// The reason why a session ends. The follower gets it, so the text is fixed.
struct End(CloseCode, &'static str);

const LEFT: End = End(CloseCode::Normal, "");
const STOPPED: End = End(CloseCode::Away, "the server has stopped publishing");
const STALLED: End = End(CloseCode::Policy, "the follower does not read");
const TOO_LARGE: End = End(CloseCode::Size, "a message has more than 1,024 bytes");
const NOT_BINARY: End = End(CloseCode::Unsupported, "messages must be binary");
const INVALID: End = End(CloseCode::Policy, "the follower sends invalid or too many messages");

impl From<Error> for End {
    fn from(error: Error) -> End {
        if matches!(error, Error::Capacity(_)) { TOO_LARGE } else { INVALID }
    }
}

impl From<plasmid::Error> for End {
    fn from(error: plasmid::Error) -> End {
        if matches!(error, plasmid::Error::Host(_)) { INVALID } else { STOPPED }
    }
}

impl Session {
    /// Serves the follower on a connection that has completed the handshake.
    pub(super) async fn run(mut self, stream: TcpStream) {
        let _ = SockRef::from(&stream).set_send_buffer_size(SOCKET_SEND_BYTES);
        let _ = SockRef::from(&stream).set_recv_buffer_size(SOCKET_RECEIVE_BYTES);
        let config = WebSocketConfig::default()
            .max_message_size(Some(Subscription::MAX_MESSAGE_BYTES))
            .max_frame_size(Some(Subscription::MAX_MESSAGE_BYTES))
            .read_buffer_size(Subscription::MAX_MESSAGE_BYTES)
            .write_buffer_size(0)
            .max_write_buffer_size(2 * FRAME_BYTES);
        let mut socket = Socket::from_raw_socket(stream, Role::Server, Some(config)).await;
        let end = self.exchange(&mut socket).await.err().unwrap_or(STOPPED);
        let _ = timeout(CLOSE_TIMEOUT, close(&mut socket, end)).await;
    }

    /// Exchanges messages as long as the agent serves followers.
    async fn exchange(&mut self, socket: &mut Socket) -> Result<(), End> {
        let start = Instant::now();
        let mut heartbeat = interval_at(start + Subscription::HEARTBEAT, Subscription::HEARTBEAT);
        heartbeat.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while *self.is_serving.borrow_and_update() {
            let message = self.subscription.transmit(start.elapsed())?;
            let may_have_more = !message.is_empty();
            let is_throttled = self.subscription.is_throttled();
            if may_have_more {
                send(socket, message.into()).await?;
            }
            tokio::select! {
                // Read first. Otherwise a busy publisher would never hear the follower.
                biased;
                message = socket.next() => self.receive(message.ok_or(LEFT)??, socket).await?,
                () = ready(()), if may_have_more => {}
                changed = self.is_serving.changed() => changed.map_err(|_| STOPPED)?,
                () = sleep(Subscription::MESSAGE_INTERVAL), if is_throttled => {}
                _ = heartbeat.tick() => send(socket, Bytes::new()).await?,
            }
        }
        Ok(())
    }

    async fn receive(&mut self, message: Message, socket: &mut Socket) -> Result<(), End> {
        match message {
            Message::Binary(bytes) => Ok(self.subscription.receive(&bytes)?),
            Message::Text(_) | Message::Frame(_) => Err(NOT_BINARY),
            Message::Close(_) => Err(LEFT),
            Message::Ping(_) | Message::Pong(_) => {
                // The library has queued the pong. Pings get the same rate as messages.
                timeout(SEND_TIMEOUT, socket.flush()).await.map_err(|_| STALLED)??;
                sleep(Subscription::MESSAGE_INTERVAL).await;
                Ok(())
            }
        }
    }
}

/// Sends one binary message, and waits until the kernel has all of it.
async fn send(socket: &mut Socket, mut rest: Bytes) -> Result<(), End> {
    let mut kind = Data::Binary;
    loop {
        let part = rest.split_to(rest.len().min(FRAME_BYTES));
        let frame = Message::Frame(Frame::message(part, OpCode::Data(kind), rest.is_empty()));
        timeout(SEND_TIMEOUT, socket.send(frame)).await.map_err(|_| STALLED)??;
        if rest.is_empty() {
            return Ok(());
        }
        kind = Data::Continue;
    }
}

async fn close(socket: &mut Socket, End(code, reason): End) -> io::Result<u64> {
    // If the follower has closed first, this fails, and the flush sends the library's answer.
    let _ = socket.close(Some(CloseFrame { code, reason: reason.into() })).await;
    let _ = socket.flush().await;
    // Closing a socket with unread input resets it, and the follower would lose the reason.
    socket.get_mut().shutdown().await?;
    io::copy(socket.get_mut(), &mut io::sink()).await
}
