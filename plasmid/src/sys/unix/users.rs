//! Asks Linux which user has the other end of a TCP connection within this machine.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::ops::Range;

use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, netlink};

use super::net::{Row, tcp_tables};

pub(crate) const IS_AVAILABLE: bool = true;

/// The constants of sock_diag(7).
const SOCK_DIAG_BY_FAMILY: u16 = 20;
const NLM_F_REQUEST: u16 = 1;
const IPPROTO_TCP: u8 = 6;
const REQUEST_BYTES: u32 = 72;

/// The offsets of the fields of an answer.
const TYPE_AT: usize = 4;
const STATE_AT: usize = 17;
const USER_AT: usize = 80;
const INODE_AT: usize = 84;

pub(crate) fn own() -> u32 {
    nix::unistd::geteuid().as_raw()
}

/// Returns the user of the socket at `remote` that is connected to `local`. Returns `None` if no
/// process has that socket open. The kernel would name root for it.
pub(crate) fn of_peer(local: SocketAddr, remote: SocketAddr) -> io::Result<Option<u32>> {
    // The table takes milliseconds to read. But gVisor and QEMU have only that.
    let row = ask_kernel(local, remote).or_else(|_| search_table(local, remote))?;
    Ok((row.inode != 0).then_some(row.user))
}

/// The users of the sockets that listen on these ports.
pub(crate) fn of_listeners(ports: Range<u16>) -> impl Iterator<Item = u32> {
    let all = tcp_tables().flat_map(|rows| rows.take_while(Row::is_listener));
    all.filter(move |row| ports.contains(&row.local.port())).map(|row| row.user)
}

fn search_table(local: SocketAddr, remote: SocketAddr) -> io::Result<Row> {
    let row = tcp_tables().flatten().find(|row| (row.local, row.remote) == (remote, local));
    let text = "neither sock_diag nor /proc/net/tcp shows the other end";
    row.ok_or_else(|| io::Error::new(ErrorKind::NotFound, text))
}

fn ask_kernel(local: SocketAddr, remote: SocketAddr) -> io::Result<Row> {
    let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
    let protocol = Some(netlink::SOCK_DIAG);
    let socket =
        rustix::net::socket_with(AddressFamily::NETLINK, SocketType::RAW, flags, protocol)?;
    rustix::net::send(&socket, &request(remote, local), SendFlags::empty())?;
    let mut answer = [0; INODE_AT + 4];
    rustix::net::recv(&socket, &mut answer, RecvFlags::empty())?;

    let word = |at: usize| u32::from_ne_bytes(std::array::from_fn(|byte| answer[at + byte]));
    let state = answer[STATE_AT];
    let row =
        Row { local: remote, remote: local, state, user: word(USER_AT), inode: word(INODE_AT) };
    // Without such a connection, the kernel answers with a listener at that address.
    if !answer[TYPE_AT..].starts_with(&SOCK_DIAG_BY_FAMILY.to_ne_bytes()) || row.is_listener() {
        return Err(ErrorKind::NotFound.into());
    }
    Ok(row)
}

/// Encodes an `nlmsghdr` and an `inet_diag_req_v2`, for the socket at `from`.
fn request(from: SocketAddr, to: SocketAddr) -> Vec<u8> {
    let family = if from.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
    let octets = |address: SocketAddr| match address.ip() {
        IpAddr::V4(ip) => [&ip.octets()[..], &[0; 12]].concat(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let fields: [&[u8]; 12] = [
        &REQUEST_BYTES.to_ne_bytes(),
        &SOCK_DIAG_BY_FAMILY.to_ne_bytes(),
        &NLM_F_REQUEST.to_ne_bytes(),
        &[0; 8], // no sequence number, and no port id
        &[family.as_raw() as u8, IPPROTO_TCP, 0, 0],
        &[0xff; 4], // any state
        &from.port().to_be_bytes(),
        &to.port().to_be_bytes(),
        &octets(from),
        &octets(to),
        &[0; 4],    // any interface
        &[0xff; 8], // no cookie
    ];
    fields.concat()
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn both_sources_name_the_user_until_the_socket_is_closed() -> io::Result<()> {
        // A machine may lack IPv6.
        let listeners = ["127.0.0.1:0", "[::1]:0"].map(TcpListener::bind);
        for listener in listeners.into_iter().flatten() {
            let client = TcpStream::connect(listener.local_addr()?)?;
            let (server, remote) = listener.accept()?;
            let local = server.local_addr()?;
            let row = search_table(local, remote)?;
            assert_eq!(ask_kernel(local, remote)?, row);
            assert_eq!(of_peer(local, remote)?, Some(own()));
            drop(client);
            assert_eq!(of_peer(local, remote)?, None);
            assert!(of_peer(remote, (local.ip(), 1).into()).is_err());
            assert!(of_peer((local.ip(), 1).into(), local).is_err(), "a listener is no peer");
        }
        Ok(())
    }
}
