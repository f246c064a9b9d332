//! Decides which requests the agent answers. SECURITY.md describes the threats.

use std::net::{IpAddr, SocketAddr};

use hyper::StatusCode;
use hyper::header::{AUTHORIZATION, HOST, HeaderMap, HeaderName, ORIGIN};
use plasmid::{Distrust, Trust};

use crate::agent::log;
use crate::agent::reply::Refusal;
use crate::agent::token::{self, Token};
use crate::text::quoted;

/// The paths that monitoring systems request. They reveal no ids, keys or values.
const MONITORING: [&str; 2] = ["/healthz", "/metrics"];

pub(super) struct Access {
    is_loopback: bool,
    token: Option<Token>,
    /// The DNS names that belong to this agent, besides `localhost`.
    names: Vec<String>,
    /// Whether the cluster has a secret.
    has_secret: bool,
}

impl Access {
    /// Fails if other machines could use a server at `address` without a token.
    pub(super) fn new(
        address: SocketAddr,
        token: Option<Token>,
        names: Vec<String>,
        has_secret: bool,
    ) -> Result<Access, String> {
        let is_loopback = address.ip().to_canonical().is_loopback();
        if !is_loopback && token.is_none() {
            return Err(format!(
                "other machines can reach {address}, so the page needs a token: set {} or \
                 --http-token-file. `plasmid secret` prints a good one",
                token::VARIABLE
            ));
        }
        Ok(Access { is_loopback, token, names, has_secret })
    }

    /// The users whose connections may ask for keys, besides root. A token admits all.
    pub(super) const fn trust(&self) -> Trust {
        if self.token.is_some() { Trust::Anyone } else { Trust::OwnUser }
    }

    /// `distrust` tells why the client's user is not among those of [`trust`](Access::trust).
    pub(super) fn check(
        &self,
        path: &str,
        headers: &HeaderMap,
        distrust: Option<&Distrust>,
    ) -> Result<(), Refusal> {
        let header = |name: HeaderName| headers.get(name).map(|one| one.to_str().unwrap_or(""));
        let is_monitoring = MONITORING.contains(&path);
        if is_monitoring && (!self.is_loopback || header(HOST).is_none()) {
            // These are public. A scraper may use any name for this machine, or none.
            return Ok(());
        }
        let host = header(HOST).unwrap_or("");
        if !self.is_own_host(host) {
            let text = "The agent does not know the name in this URL. Use localhost or an IP \
                        address, or start the agent with --http-host NAME.";
            return Err(refuse("host", host, text));
        }
        if let Some(origin) = header(ORIGIN).filter(|origin| !self.is_own_origin(origin, host)) {
            let text = "The request comes from the page of another site. If that is your reverse \
                        proxy, start the agent with --http-host NAME.";
            return Err(refuse("origin", origin, text));
        }
        if is_monitoring {
            return Ok(());
        }
        let Some(token) = &self.token else { return self.check_user(distrust) };
        if !token.is_in(header(AUTHORIZATION).unwrap_or("")) {
            let text = "Give the agent's token: in a browser as the password, with any user name, \
                        or in the header `Authorization: Bearer TOKEN`.";
            return Err(Refusal::new(StatusCode::UNAUTHORIZED, text));
        }
        Ok(())
    }

    fn check_user(&self, distrust: Option<&Distrust>) -> Result<(), Refusal> {
        let who = match distrust {
            Some(Distrust::OtherUser(user)) => format!("the user {user}"),
            Some(Distrust::Unknown(error)) => format!("an unknown user ({error})"),
            Some(Distrust::Closed) => "a client that has closed its socket".to_owned(),
            None if self.has_secret && !Trust::IS_CHECKED => "an unknown user".to_owned(),
            None => return Ok(()),
        };
        let text = format!(
            "Refused {who}. Without a token, the agent serves only its own user and root. Start \
             it with {} or --http-token-file, also behind a proxy.",
            token::VARIABLE
        );
        log::warn("other user", text.clone());
        Err(Refusal::new(StatusCode::FORBIDDEN, text))
    }

    /// An attacker can point a DNS name at this agent, but cannot own `localhost` or an IP address.
    /// The port does not matter, because a tunnel changes it.
    fn is_own_host(&self, host: &str) -> bool {
        let name = without_port(host);
        let ip = name.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(name);
        name.eq_ignore_ascii_case("localhost")
            || ip.parse::<IpAddr>().is_ok()
            || self.is_named(name)
    }

    fn is_own_origin(&self, origin: &str, host: &str) -> bool {
        let site = origin.strip_prefix("http://").or_else(|| origin.strip_prefix("https://"));
        // A reverse proxy may have replaced `Host`.
        site.is_some_and(|site| {
            site.eq_ignore_ascii_case(host) || self.is_named(without_port(site))
        })
    }

    fn is_named(&self, name: &str) -> bool {
        self.names.iter().any(|own| own.eq_ignore_ascii_case(name))
    }
}

/// A proxy can change these headers, and a browser can hide the answer. So the log has it too.
fn refuse(header: &str, value: &str, advice: &str) -> Refusal {
    let value = quoted(format!("{value:.100}").as_bytes());
    let text = format!("Refused the {header} {value}. {advice}");
    log::warn(advice, text.clone());
    Refusal::new(StatusCode::FORBIDDEN, text)
}

fn without_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port)) if port.parse::<u16>().is_ok() => name,
        _ => host,
    }
}
