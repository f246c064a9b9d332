//! The name of the machine, and the behaviour of sockets.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use nix::sys::resource::{Resource, getrlimit};
use socket2::{Socket, TcpKeepalive};

const IS_LINUX: bool = cfg!(any(target_os = "linux", target_os = "android"));

/// Whether one socket can listen on all addresses while another has the same port on one address.
pub(crate) const SHARES_PORTS: bool = !IS_LINUX;

/// Whether a connection to a closed port of loopback takes seconds to fail.
pub(crate) const REFUSES_SLOWLY: bool = false;

/// Whether ports can be reserved, so that binding one of them fails for lack of permission.
pub(crate) const RESERVES_PORTS: bool = false;

/// The maximum number of a node's inbound connections. They may take half of the open files.
pub(crate) fn max_inbound() -> usize {
    let files = getrlimit(Resource::RLIMIT_NOFILE).map_or(1024, |(soft, _)| soft);
    usize::try_from(files / 2).unwrap_or(usize::MAX)
}

/// The socket option with which the system probes a connection after each idle period of `time`.
pub(crate) const fn keep_alive(time: Duration) -> TcpKeepalive {
    let probes = TcpKeepalive::new().with_time(time);
    // After a probe, Linux waits for the interval even if the peer answers. The default is 75 s.
    #[cfg(any(target_os = "linux", target_os = "android"))]
    let probes = probes.with_interval(time);
    probes
}

/// The name of the machine, or an empty text.
pub(crate) fn host_name() -> String {
    super::files::host_name().to_string_lossy().into_owned()
}

/// A text that only the processes with this loopback interface share. On Linux, it names the
/// running kernel and the network namespace. `None` if a sandbox hides these.
pub(crate) fn machine() -> Option<String> {
    if cfg!(not(any(target_os = "linux", target_os = "android"))) {
        return Some(host_name());
    }
    let kernel = super::files::boot_id()?;
    Some(kernel + &std::fs::read_link("/proc/thread-self/ns/net").ok()?.to_string_lossy())
}

/// A TCP socket, as Linux describes it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Row {
    pub(super) local: SocketAddr,
    pub(super) remote: SocketAddr,
    pub(super) state: u8,
    pub(super) user: u32,
    /// 0 if no process has the socket open.
    pub(super) inode: u32,
}

impl Row {
    /// Reads a line such as `0: 0100007F:1D67 00000000:0000 0A 0:0 0:0 0 1000 0 4711`.
    fn parse(line: &str) -> Option<Row> {
        let fields = Vec::from_iter(line.split_whitespace());
        let [_, local, remote, state, _, _, _, user, _, inode, ..] = fields[..] else {
            return None;
        };
        Some(Row {
            local: parse_address(local)?,
            remote: parse_address(remote)?,
            state: u8::from_str_radix(state, 16).ok()?,
            user: user.parse().ok()?,
            inode: inode.parse().ok()?,
        })
    }

    pub(super) const fn is_listener(&self) -> bool {
        self.state == 0x0a
    }
}

fn parse_address(text: &str) -> Option<SocketAddr> {
    let (ip, port) = text.split_once(':')?;
    let word = |at: usize| Some(u32::from_str_radix(ip.get(at..at + 8)?, 16).ok()?.to_ne_bytes());
    let bytes = Vec::from_iter([0, 8, 16, 24].into_iter().map_while(word).flatten());
    let ip = <[u8; 16]>::try_from(bytes).map_or(IpAddr::from(word(0)?), IpAddr::from);
    Some((ip.to_canonical(), u16::from_str_radix(port, 16).ok()?).into())
}

/// The tables of the TCP sockets for IPv4 and IPv6, as far as the system has them. In each, the
/// listeners come first.
pub(super) fn tcp_tables() -> impl Iterator<Item = impl Iterator<Item = Row>> {
    let tables = ["tcp", "tcp6"].map(|name| File::open(format!("/proc/thread-self/net/{name}")));
    let rows = |table| BufReader::new(table).lines().skip(1).map_while(|it| Row::parse(&it.ok()?));
    tables.into_iter().flatten().map(rows)
}

/// The addresses on which sockets listen with this port, as far as the system tells.
pub(crate) fn listeners_on(port: u16) -> Vec<IpAddr> {
    let all = tcp_tables().flat_map(|rows| rows.take_while(Row::is_listener));
    all.filter(|row| row.local.port() == port).map(|row| row.local.ip()).collect()
}

/// On Linux, limits the unsent bytes in the kernel, but not the sent ones that await an
/// acknowledgement. Other systems cannot tell these apart, and keep their own limits.
pub(crate) fn limit_unsent(socket: &Socket, bytes: u32) {
    #[cfg(any(target_os = "linux", target_os = "android"))]
    let _ = socket.set_tcp_notsent_lowat(bytes);
    let _ = (socket, bytes);
}

/// Lets a restarted node get its port back while its old connections are in `TIME_WAIT`.
pub(crate) fn allow_rebinding(listener: &Socket) -> io::Result<()> {
    listener.set_reuse_address(true)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use socket2::{Domain, Type};

    use super::*;

    #[test]
    fn later_probes_follow_as_soon_as_the_first() -> io::Result<()> {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
        let time = Duration::from_secs(7);
        socket.set_tcp_keepalive(&keep_alive(time))?;
        assert_eq!((socket.tcp_keepalive_time()?, socket.tcp_keepalive_interval()?), (time, time));
        Ok(())
    }
}
