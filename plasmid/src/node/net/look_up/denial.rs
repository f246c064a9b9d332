//! Checks the system's report that a name does not exist.
//!
//! The resolver asks its sources in turn, and reports what the last one has said. With
//! `hosts: dns files`, a failed name server so looks like a missing name. Only the name servers
//! themselves can tell the two apart.

use std::fs;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

use resolv_conf::Config;
use simple_dns::{Name, RCODE, header_buffer};

/// The time that a name server gets. A lookup without a result is repeated.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Whether `name` really does not exist, as opposed to a name server having failed.
pub(super) fn is_true(name: &str) -> bool {
    let Ok(settings) = fs::read("/etc/resolv.conf") else { return true };
    if fs::read_to_string("/etc/nsswitch.conf").is_ok_and(|sources| !can_hide_failure(&sources)) {
        return true;
    }
    // The resolver also skips the lines that it does not understand.
    let (settings, _) = Config::parse_with_errors(&settings);
    let servers = settings.get_nameservers_or_local();
    let is_denied = |name: &String| {
        servers.iter().any(|ip| denies(SocketAddr::new(ip.into(), 53), name).unwrap_or(false))
    };
    full_names(name, &settings).iter().all(is_denied)
}

/// Whether the resolver asks a name server, and then some other source.
fn can_hide_failure(nsswitch: &str) -> bool {
    let lines = nsswitch.lines().filter_map(|line| line.split('#').next());
    let hosts = lines.filter_map(|line| line.trim_start().strip_prefix("hosts:"));
    let sources = Vec::from_iter(hosts.flat_map(str::split_whitespace));
    let is_server = |source: &&str| ["dns", "resolve"].contains(source);
    sources.iter().any(is_server) && !sources.last().is_some_and(is_server)
}

/// The names that the resolver tries for `name`.
fn full_names(name: &str, settings: &Config) -> Vec<String> {
    if name.ends_with('.') {
        return vec![name.to_owned()];
    }
    let names = settings.get_last_search_or_domain().map(|domain| format!("{name}.{domain}"));
    names.chain([name.to_owned()]).collect()
}

/// Asks one name server for the IPv4 address of `name`.
fn denies(server: SocketAddr, name: &str) -> io::Result<bool> {
    // No server can know a name that DNS does not allow.
    let Ok(name) = Name::new(name) else { return Ok(true) };
    let any: IpAddr =
        if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0))?;
    // The system has picked the port at random, so it also serves as the number of the query.
    let number = socket.local_addr()?.port();
    socket.connect(server)?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    socket.send(&query(number, &name))?;
    let mut answer = [0; 512];
    let len = socket.recv(&mut answer)?;
    let answer = &answer[..len];
    let code = header_buffer::rcode(answer);
    Ok(header_buffer::id(answer) == Ok(number)
        && matches!(code, Ok(RCODE::NoError | RCODE::NameError))
        && header_buffer::answers(answer) == Ok(0))
}

/// Returns the query for an IPv4 address. `simple_dns::Packet` could write it too, but would add
/// 100 kB of code for all types of records to the library.
fn query(number: u16, name: &Name<'_>) -> Vec<u8> {
    // The header asks for recursion, and announces one question.
    let mut query = [&number.to_be_bytes()[..], &[1, 0, 0, 1, 0, 0, 0, 0, 0, 0]].concat();
    for label in name.as_bytes() {
        query.push(label.len() as u8);
        query.extend(label);
    }
    // The end of the name, the type A, and the class IN.
    query.extend([0, 0, 1, 0, 1]);
    query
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
        let settings = &Config::parse(settings).expect("valid settings");
        assert_eq!(full_names("shop", settings), ["shop.prod.svc", "shop.svc", "shop"]);
        assert_eq!(full_names("shop.", settings), ["shop."]);
    }

    #[test]
    fn only_an_answer_without_an_error_or_a_record_is_a_denial() {
        let server = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port");
        let address = server.local_addr().expect("an address");
        assert_eq!(denies(address, &"a".repeat(64)).ok(), Some(true));
        // NXDOMAIN, NOERROR, SERVFAIL, REFUSED, and an address.
        for (code, records, is_denial) in
            [(3, 0, true), (0, 0, true), (2, 0, false), (5, 0, false), (0, 1, false)]
        {
            let asking = std::thread::spawn(move || denies(address, "shop.internal."));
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
