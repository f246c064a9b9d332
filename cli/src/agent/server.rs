//! Accepts HTTP connections, and bounds what they can occupy.

use std::convert::Infallible;
use std::error::Error;
use std::future::pending;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::AsyncWriteExt as _;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::task::{JoinHandle, yield_now};
use tokio::time::{sleep, timeout};

use crate::agent::routes::{self, Purpose, Site};

/// One more connection closes the oldest. So stalled clients can neither lock out a health check,
/// nor take the descriptors that the node needs. The limit applies separately to the connections
/// that have made an ordinary request, and to those that have not.
const MAX_CONNECTIONS: usize = 128;

/// The number of connections that the kernel holds until they are accepted. After a restart, all
/// followers return at about the same time.
const BACKLOG: u32 = 1024;

/// The limit of a request's headers, and of the output that waits for a slow client.
const BUFFER_BYTES: usize = 64 * 1024;

/// The output that the kernel holds for a slow client. By default, it grows to megabytes.
const SOCKET_BYTES: u32 = 256 * 1024;

/// The time that a client has for the headers of its next request.
const HEADER_TIMEOUT: Duration = Duration::from_secs(30);

/// The time that a refused client has to finish sending.
const LINGER: Duration = Duration::from_secs(5);

/// The delay after `accept` has failed, which usually means that descriptors are short.
const ACCEPT_DELAY: Duration = Duration::from_millis(100);

pub(super) fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    crate::sys::allow_rebinding(&socket)?;
    socket.set_send_buffer_size(SOCKET_BYTES)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Serves requests. Returns only after an error.
pub(super) async fn run(listener: TcpListener, site: Site) -> Result<(), Box<dyn Error>> {
    let site = Arc::new(site);
    let publish = async {
        let Some(followers) = &site.followers else { return pending().await };
        followers.publish(&site.state).await
    };
    tokio::select! {
        result = site.state.announce_news() => result,
        result = publish => result,
        never = accept(listener, &site) => match never {},
    }
}

async fn accept(listener: TcpListener, site: &Arc<Site>) -> Infallible {
    let mut connections = Vec::<HttpConnection>::new();
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            sleep(ACCEPT_DELAY).await;
            continue;
        };
        connections.retain(|connection| !connection.task.is_finished());
        make_room(&mut connections, HttpConnection::is_ordinary, MAX_CONNECTIONS).await;
        // The rest may be followers. A crowd of them closes neither the connections of other
        // routes, nor each other's while there are places for them.
        let places = site.followers.as_ref().map_or(0, |followers| followers.free_places());
        make_room(&mut connections, |one| !one.is_ordinary(), MAX_CONNECTIONS + places).await;
        let purpose = Arc::<Purpose>::default();
        let task = tokio::spawn(serve(stream, site.clone(), purpose.clone()));
        connections.push(HttpConnection { task, purpose });
        // Read the requests that have arrived, before more connections push them out.
        yield_now().await;
    }
}

struct HttpConnection {
    task: JoinHandle<()>,
    purpose: Arc<Purpose>,
}

impl HttpConnection {
    fn is_ordinary(&self) -> bool {
        self.purpose.is_ordinary.load(Ordering::Relaxed)
    }
}

/// Closes the oldest connections of one kind, until another one fits.
async fn make_room(
    connections: &mut Vec<HttpConnection>,
    is_of_kind: fn(&HttpConnection) -> bool,
    limit: usize,
) {
    while connections.iter().filter(|one| is_of_kind(one)).count() >= limit
        && let Some(oldest) = connections.iter().position(is_of_kind)
    {
        let task = connections.remove(oldest).task;
        task.abort();
        let _ = task.await;
    }
}

async fn serve(mut stream: TcpStream, site: Arc<Site>, purpose: Arc<Purpose>) {
    let _ = stream.set_nodelay(true);
    let distrust = site.access.trust().check(&(&stream).into()).err();
    let distrust = distrust.filter(|it| !it.is_root());
    let service = service_fn(|request| async {
        Ok::<_, Infallible>(routes::answer(request, &site, &purpose, distrust.as_ref()).await)
    });
    // An error concerns only this client, and logging it would let strangers fill the log.
    let _ = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .half_close(true)
        .max_buf_size(BUFFER_BYTES)
        .serve_connection(TokioIo::new(&mut stream), service)
        .await;
    if let Some(session) = purpose.follower.lock().await.take() {
        // A follower has a place of its own, so it leaves the list of connections.
        tokio::spawn(session.run(stream));
        return;
    }
    // Closing a socket with unread input resets it, and the client would lose the refusal.
    let _ = stream.shutdown().await;
    let _ = timeout(LINGER, tokio::io::copy(&mut stream, &mut tokio::io::sink())).await;
}
