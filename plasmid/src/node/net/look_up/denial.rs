//! Checks the system's report that a name does not exist.
//!
//! The resolver asks its sources in turn, and reports what the last one has said. With
//! `hosts: dns files`, a failed name server so looks like a missing name. Only the name servers
//! themselves can tell the two apart.

use std::fs;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

/// The time that a name server gets. A lookup without a result is repeated.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The codes of the answers that say that a name has no address: NOERROR and NXDOMAIN.
const DENIALS: [u8; 2] = [0, 3];

/// Whether `name` really does not exist, as opposed to a name server having failed.
pub(super) fn is_true(name: &str) -> bool {
    let read = |path| fs::read_to_string(path).ok();
    let Some(settings) = read("/etc/resolv.conf") else { return true };
    if read("/etc/nsswitch.conf").is_some_and(|sources| !can_hide_failure(&sources)) {
        return true;
    }
    let servers =
        values(&settings, &["nameserver"]).filter_map(|mut line| line.next()?.parse().ok());
    let mut servers: Vec<IpAddr> = servers.collect();
    if servers.is_empty() {
        servers.push(Ipv4Addr::LOCALHOST.into());
    }
    let denies = |name: &str, ip: &IpAddr| denies((*ip, 53).into(), name).unwrap_or(false);
    full_names(name, &settings).iter().all(|name| servers.iter().any(|ip| denies(name, ip)))
}

/// Iterates over the lines that start with one of `keys`, each as its further words.
fn values<'a>(
    text: &'a str,
    keys: &'a [&str],
) -> impl Iterator<Item = impl Iterator<Item = &'a str>> {
    text.lines().filter_map(|line| {
        let words = line.split('#').next()?.split([' ', '\t']);
        let mut words = words.filter(|word| !word.is_empty());
        keys.contains(&words.next()?).then_some(words)
    })
}

/// Whether the resolver asks a name server, and then some other source.
fn can_hide_failure(nsswitch: &str) -> bool {
    let sources = Vec::from_iter(values(nsswitch, &["hosts:"]).flatten());
    let is_server = |source: &&str| ["dns", "resolve"].contains(source);
    sources.iter().any(is_server) && !sources.last().is_some_and(is_server)
}

/// The names that the resolver tries for `name`.
fn full_names(name: &str, settings: &str) -> Vec<String> {
    if name.ends_with('.') {
        return vec![name.to_owned()];
    }
    let domains = values(settings, &["search", "domain"]).last();
    let names = domains.into_iter().flatten().map(|domain| format!("{name}.{domain}"));
    names.chain([name.to_owned()]).collect()
}

/// Asks one name server for the IPv4 address of `name`.
fn denies(server: SocketAddr, name: &str) -> io::Result<bool> {
    let any: IpAddr =
        if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0))?;
    // The system has picked the port at random, so it also serves as the number of the query.
    let number = socket.local_addr()?.port().to_be_bytes();
    // The header asks for recursion, and announces one question.
    let mut query = [&number[..], &[1, 0, 0, 1, 0, 0, 0, 0, 0, 0]].concat();
    for label in name.split('.').filter(|label| !label.is_empty()) {
        let Ok(len @ ..64) = u8::try_from(label.len()) else { return Ok(true) };
        query.extend([len].into_iter().chain(label.bytes()));
    }
    query.extend([0, 0, 1, 0, 1]);
    socket.connect(server)?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    socket.send(&query)?;
    let mut answer = [0; 512];
    let len = socket.recv(&mut answer)?;
    let has_records = answer[6..8] != [0, 0];
    Ok(len >= 12 && answer[..2] == number && DENIALS.contains(&(answer[3] & 15)) && !has_records)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_source_after_the_name_server_can_hide_its_failure() {
        for (text, can_hide) in [
            ("hosts: files dns\n", false),
            ("hosts: files\n", false),
            ("hosts:\tfiles dns # myhostname\n", false),
            ("passwd: files\nhosts: dns files\n", true),
            ("hosts: files resolve myhostname\n", true),
        ] {
            assert_eq!(can_hide_failure(text), can_hide, "{text}");
        }
    }

    #[test]
    fn a_name_is_tried_in_the_domains_of_the_last_line() {
        let settings = "search old\nsearch prod.svc svc\nnameserver 10.0.0.1\n";
        assert_eq!(full_names("shop", settings), ["shop.prod.svc", "shop.svc", "shop"]);
        assert_eq!(full_names("shop.", settings), ["shop."]);
    }

    #[test]
    fn only_an_answer_without_an_error_or_a_record_is_a_denial() {
        let server = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port");
        let address = server.local_addr().expect("an address");
        // NXDOMAIN, NOERROR, SERVFAIL, REFUSED, and an address.
        for (code, records, is_denial) in
            [(3, 0, true), (0, 0, true), (2, 0, false), (5, 0, false), (0, 1, false)]
        {
            let asking = std::thread::spawn(move || denies(address, "shop.internal"));
            let mut query = [0; 512];
            let (len, client) = server.recv_from(&mut query).expect("a query");
            assert_eq!(query[12..len], *b"\x04shop\x08internal\0\0\x01\0\x01");
            query[2] = 0x81;
            query[3] = 0x80 | code;
            query[7] = records;
            server.send_to(&query[..len], client).expect("a client");
            assert_eq!(asking.join().expect("no panic").ok(), Some(is_denial), "{code}");
        }
    }
}
