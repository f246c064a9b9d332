//! The parser for one address. It serves seeds, seeds files, `listen` and `advertise`.
//!
//! An error is the cause as a clause, such as "the port is missing after the colon". The caller
//! builds the message around it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV6};

use crate::node::seeds::text::{entries, lines};

/// The maximum length of a DNS name.
const MAX_NAME_BYTES: usize = 253;

/// An address as it was typed. Its user decides what a missing part means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Address {
    pub(crate) machine: Machine,
    pub(crate) port: Option<u16>,
    /// Another reading of an IPv6 address without brackets: `fd00::7:80` may mean `[fd00::7]:80`.
    pub(crate) other_reading: Option<SocketAddr>,
}

/// The part of an address before the port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Machine {
    /// Nothing, as in `:7527`.
    Omitted,
    Localhost,
    /// An IP address, with the number of its IPv6 zone or 0.
    Ip(IpAddr, u32),
    Name(String),
}

impl Machine {
    /// Returns the socket address with this port, unless the machine is omitted or needs a lookup.
    pub(crate) fn at(&self, port: u16) -> Option<SocketAddr> {
        match *self {
            Machine::Localhost => Some((Ipv4Addr::LOCALHOST, port).into()),
            Machine::Ip(IpAddr::V6(ip), zone) => Some(SocketAddrV6::new(ip, port, 0, zone).into()),
            Machine::Ip(ip, _) => Some((ip, port).into()),
            Machine::Omitted | Machine::Name(_) => None,
        }
    }
}

impl Address {
    /// Parses the text of an option that takes exactly one address.
    pub(crate) fn parse_option(text: &str) -> Result<Address, String> {
        match lines(text).flat_map(entries).collect::<Vec<_>>()[..] {
            [] => Err("the text is blank".into()),
            [entry] => Address::parse(entry),
            _ => Err("the option takes only one address".into()),
        }
    }

    /// Parses one of the [`entries`] of a line.
    pub(crate) fn parse(entry: &str) -> Result<Address, String> {
        if entry.starts_with(';') {
            return Err("a comment starts with # and not with a semicolon".into());
        }
        if entry.contains(char::is_whitespace) {
            return Err("a space cannot replace the comma between names, the colon before a port \
                        or the # before a comment"
                .into());
        }
        let entry = without_scheme(entry)?;
        let mut other_reading = None;
        let (machine, port) = if let Some(rest) = entry.strip_prefix('[') {
            let (ip, rest) = rest.split_once(']').ok_or("the closing bracket is missing")?;
            let port = rest.strip_prefix(':');
            if port.is_none() && !rest.is_empty() {
                return Err("only a colon and a port can follow the closing bracket".into());
            }
            (ip.parse().map_or_else(|_| ipv6(ip), |ip| Ok(Machine::Ip(ip, 0)))?, port)
        } else if entry.matches(':').count() > 1 {
            let other = entry.rsplit_once(':').map(|(ip, port)| format!("[{ip}]:{port}"));
            other_reading = other.and_then(|other| other.parse::<SocketAddr>().ok());
            (ipv6(entry).map_err(|cause| other_reading.map_or(cause, needs_brackets))?, None)
        } else {
            let parts = entry.split_once(':');
            let (name, port) = parts.map_or((entry, None), |(name, port)| (name, Some(port)));
            (name_or_ipv4(name)?, port)
        };
        Ok(Address { machine, port: port.map(parse_port).transpose()?, other_reading })
    }
}

/// The error text for an IPv6 address with a port but without brackets.
pub(crate) fn needs_brackets(meant: SocketAddr) -> String {
    format!("an IPv6 address needs brackets before a port, as in {meant}")
}

fn without_scheme(entry: &str) -> Result<&str, String> {
    match entry.split_once("://") {
        None => Ok(entry),
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case("tcp") => {
            let rest = rest.strip_suffix('/').unwrap_or(rest);
            if rest.is_empty() { Err("nothing follows tcp://".into()) } else { Ok(rest) }
        }
        Some(_) => Err("the only scheme of nodes is tcp://".into()),
    }
}

fn parse_port(text: &str) -> Result<u16, String> {
    if text.is_empty() {
        return Err("the port is missing after the colon".into());
    }
    text.parse().map_err(|_| "the port is not a number up to 65535".into())
}

fn ipv6(text: &str) -> Result<Machine, String> {
    let (ip, zone) = text.split_once('%').unwrap_or((text, "0"));
    let ip: Ipv6Addr = ip.parse().map_err(|_| "brackets or several colons need an IPv6 address")?;
    let cause = "the zone after % must be the number of the interface, which `ip link` shows";
    Ok(Machine::Ip(ip.into(), zone.parse().map_err(|_| cause)?))
}

fn name_or_ipv4(text: &str) -> Result<Machine, String> {
    let is_allowed = |letter: &char| letter.is_ascii_alphanumeric() || "-._".contains(*letter);
    let bare = text.strip_suffix('.').unwrap_or(text);
    if text.is_empty() {
        Ok(Machine::Omitted)
    } else if let Some(letter) = text.chars().find(|letter| !is_allowed(letter)) {
        Err(match letter {
            char::REPLACEMENT_CHARACTER => "the text is neither UTF-8 nor UTF-16".into(),
            _ => format!("a name cannot contain {letter:?}"),
        })
    } else if !text.contains(char::is_alphanumeric) {
        Err("a name needs a letter".into())
    } else if bare.eq_ignore_ascii_case("localhost") {
        Ok(Machine::Localhost)
    } else if bare.split('.').all(is_number) {
        ipv4(bare).map(|ip| Machine::Ip(ip.into(), 0))
    } else if text.len() > MAX_NAME_BYTES {
        Err(format!("a name has at most {MAX_NAME_BYTES} characters"))
    } else {
        Ok(Machine::Name(text.to_owned()))
    }
}

/// Whether the system's resolver could take this part of a name as a number. Numbers must never
/// reach it, because it reads `020` as octal, and `10.1.7` as `10.1.0.7`.
fn is_number(part: &str) -> bool {
    match part.strip_prefix("0x").or_else(|| part.strip_prefix("0X")) {
        Some(digits) => digits.bytes().all(|digit| digit.is_ascii_hexdigit()),
        None => part.bytes().all(|digit| digit.is_ascii_digit()),
    }
}

/// Parses four decimal numbers, which may have leading zeros.
fn ipv4(text: &str) -> Result<Ipv4Addr, String> {
    if let Ok(port) = text.parse::<u16>() {
        return Err(format!("a port needs a colon before it, as in :{port}"));
    }
    let numbers: Option<Vec<u8>> = text.split('.').map(|part| part.parse().ok()).collect();
    let numbers = numbers.and_then(|numbers| <[u8; 4]>::try_from(numbers).ok());
    let cause = "an IPv4 address has four decimal numbers up to 255";
    numbers.map(Ipv4Addr::from).ok_or_else(|| cause.into())
}
