//! Addresses and names of the HTTP server, as people type them.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

/// Parses the value of `--http`. The result is a loopback address unless `text` has another IP.
pub(super) fn parse(text: &str) -> Result<SocketAddr, String> {
    if let Ok(address) = text.parse() {
        return Ok(address);
    }
    let (host, port) = text.rsplit_once(':').unwrap_or(("", text));
    match port.parse() {
        Ok(port) if host.is_empty() || host.eq_ignore_ascii_case("localhost") => {
            Ok((Ipv4Addr::LOCALHOST, port).into())
        }
        _ => Err("give a port up to 65535, alone or after localhost or an IP address: 8080, \
                  localhost:8080, 0.0.0.0:8080 or [::1]:8080"
            .to_owned()),
    }
}

/// Parses the value of `--http-host`.
pub(super) fn parse_name(text: &str) -> Result<String, String> {
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-._".contains(letter);
    if text.is_empty() || !text.chars().all(is_allowed) {
        return Err("give a DNS name without a scheme or a port, such as agent.example.com".into());
    }
    Ok(text.to_owned())
}

/// Parses the value of `--allow-origin`. The result is spelled as browsers spell it.
pub(super) fn parse_origin(text: &str) -> Result<String, String> {
    const ADVICE: &str = "give a scheme, a host and perhaps a port, without a path, such as \
                          https://shop.example or http://localhost:5173. * means every origin";
    if text == "*" {
        return Ok(text.to_owned());
    }
    let text = text.strip_suffix('/').unwrap_or(text).to_ascii_lowercase();
    let (scheme, site) = text.split_once("://").ok_or(ADVICE)?;
    let (host, port) = match site.rsplit_once(':') {
        Some((host, port)) if !site.ends_with(']') => {
            (host, Some(port.parse::<u16>().map_err(|_| ADVICE)?))
        }
        _ => (site, None),
    };
    let ip = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    let is_host = parse_name(host).is_ok() || ip.is_some_and(|ip| ip.parse::<Ipv6Addr>().is_ok());
    // No page has the scheme of a WebSocket. That is the agent's URL, given by mistake.
    if !is_host || parse_name(scheme).is_err() || matches!(scheme, "ws" | "wss") {
        return Err(ADVICE.into());
    }
    Ok(match (scheme, port) {
        (_, None) | ("http", Some(80)) | ("https", Some(443)) => format!("{scheme}://{host}"),
        (_, Some(port)) => format!("{scheme}://{host}:{port}"),
    })
}

/// Like [`url`], for the WebSocket of followers.
pub(super) fn follow_url(address: SocketAddr) -> String {
    url(address).replacen("http", "ws", 1) + "follow"
}

/// The URL at which a browser on this machine reaches a server that listens at `address`.
pub(super) fn url(address: SocketAddr) -> String {
    match address.ip().is_unspecified() {
        true => format!("http://localhost:{}/", address.port()),
        false => format!("http://{address}/"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_ip_address_leaves_loopback() {
        for (text, expected) in [
            ("8080", "127.0.0.1:8080"),
            (":8080", "127.0.0.1:8080"),
            ("LocalHost:8080", "127.0.0.1:8080"),
            ("0.0.0.0:8080", "0.0.0.0:8080"),
            ("[::1]:8080", "[::1]:8080"),
        ] {
            assert_eq!(parse(text).map(|address| address.to_string()).as_deref(), Ok(expected));
        }
        for text in ["", "65536", "localhost", "::1", "10.0.0.1", "shop:80", "http://localhost:80"]
        {
            assert!(parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn an_origin_is_spelled_as_browsers_spell_it() {
        for (text, expected) in [
            ("HTTPS://Shop.Example:443/", "https://shop.example"),
            ("http://shop.example:443", "http://shop.example:443"),
            ("http://[::1]", "http://[::1]"),
            ("http://[::1]:5173", "http://[::1]:5173"),
            ("capacitor://localhost", "capacitor://localhost"),
            ("*", "*"),
        ] {
            assert_eq!(parse_origin(text).as_deref(), Ok(expected));
        }
        for text in ["", "null", "a.example", "https://*.example", "https://a/b", "ws://a", "a://"]
        {
            assert!(parse_origin(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_name_has_no_scheme_and_no_port() {
        assert!(parse_name("agent-1.example.com").is_ok());
        for text in ["", "example.com:443", "https://example.com", "*"] {
            assert!(parse_name(text).is_err(), "{text}");
        }
    }
}
