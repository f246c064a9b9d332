//! Accepts HTTP connections, and bounds what they can occupy.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::error::Error;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use crate::agent::access::Access;
use crate::agent::routes;
use crate::agent::state::State;

/// One more connection closes the oldest. So stalled clients can neither lock out a health check,
/// nor take the descriptors that the node needs.
const MAX_CONNECTIONS: usize = 128;

/// The limit of a request's headers, and of the output that waits for a slow client.
const BUFFER_BYTES: usize = 64 * 1024;

/// The output that the kernel holds for a slow client. By default, it grows to megabytes.
const SOCKET_BYTES: u32 = 256 * 1024;

/// The time that a client has for the headers of its next request.
const HEADER_TIMEOUT: Duration = Duration::from_secs(30);

/// The time that a refused client has to finish sending.
const LINGER: Duration = Duration::from_secs(5);

/// The pause after `accept` has failed, which usually means that descriptors are short.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

pub(super) fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // A restarted agent must not wait for the connections of its predecessor to time out.
    socket.set_reuseaddr(true)?;
    socket.set_send_buffer_size(SOCKET_BYTES)?;
    socket.bind(address)?;
    socket.listen(MAX_CONNECTIONS as u32)
}

/// Serves requests. Returns only after an error.
pub(super) async fn run(
    listener: TcpListener,
    access: Access,
    state: State,
) -> Result<(), Box<dyn Error>> {
    let state = Arc::new(state);
    tokio::select! {
        result = state.announce_news() => result,
        never = accept(listener, Arc::new(access), &state) => match never {},
    }
}

async fn accept(listener: TcpListener, access: Arc<Access>, state: &Arc<State>) -> Infallible {
    let mut connections = VecDeque::<JoinHandle<()>>::new();
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        connections.retain(|connection| !connection.is_finished());
        connections.push_back(tokio::spawn(serve(stream, access.clone(), state.clone())));
        if connections.len() > MAX_CONNECTIONS
            && let Some(oldest) = connections.pop_front()
        {
            oldest.abort();
            let _ = oldest.await;
        }
    }
}

async fn serve(mut stream: TcpStream, access: Arc<Access>, state: Arc<State>) {
    let _ = stream.set_nodelay(true);
    let service = service_fn(|request| async {
        Ok::<_, Infallible>(routes::answer(request, &access, &state).await)
    });
    // An error concerns only this client, and logging it would let strangers fill the log.
    let _ = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .max_buf_size(BUFFER_BYTES)
        .serve_connection(TokioIo::new(&mut stream), service)
        .await;
    // Closing a socket with unread input resets it, and the client would lose the refusal.
    let _ = timeout(LINGER, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await;
}
