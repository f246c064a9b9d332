//! The rules for a gossiper on a UDP socket of the program. The program only moves the datagrams.
//!
//! The core compares addresses as bytes. So it gets each socket address in one *spelling*, such as
//! `10.0.0.7:7946` or `[fd00::7]:7946`.

mod seeds;
mod socket;

use std::net::SocketAddr;

use crate::error::{Error, InvalidOption};
use crate::node::seeds::address::{Address, Machine};
use crate::options::settings::Settings;
use crate::transport::gossiper::{Addressing, Gossiper};
use crate::udp::seeds::Seeds;
use crate::udp::socket::{canonical, destination};

/// The size of the smallest datagram that UDP cannot carry over IPv4.
const TOO_LARGE: u64 = 65_508;

impl Settings {
    /// Like [`create_gossiper`](Settings::create_gossiper), for a UDP socket that the program has
    /// bound to `local`. The option `advertise` is needed only if the others cannot call `local`.
    ///
    /// Addresses are text, as in `10.0.0.7:7946` and `[fd00::7]:7946`. A seed can also be a DNS
    /// name or `file:PATH`, and its default port is that of `local`. The gossiper looks these up
    /// every ten seconds, in a short-lived thread.
    ///
    /// # Errors
    ///
    /// [`Error::Address`] for an invalid address, or if other machines can reach `local` and there
    /// is no secret. Otherwise the same as [`create_gossiper`](Settings::create_gossiper).
    pub fn create_udp_gossiper(&self, local: &str) -> Result<Gossiper, Error> {
        let Some(local) = parse(local.as_bytes()) else {
            let text = format!("{local:?} is no address of a socket, such as 10.0.0.7:7946");
            return Err(Error::Address(text));
        };
        let mut values = self.gossiper_values()?;
        if local.port() == 0 {
            return Err(Error::Address("the socket has no port yet: bind it first".into()));
        }
        if !canonical(local).ip().is_loopback() && values.config().secrets.is_empty() {
            return Err(Error::Address(format!(
                "other machines can reach {local}, and could read and write all keys: give all \
                 members the same secret, or bind the socket to a loopback address"
            )));
        }
        if let Some(budget @ TOO_LARGE..) = values.budget {
            let text = format!("budget is {budget}, but must be below {TOO_LARGE} on UDP");
            return Err(InvalidOption(text).into());
        }
        let own = own_address(local, values.advertise.as_deref())?;
        let seeds = Seeds::new(&values.seeds, local)?;
        values.seeds = seeds.spellings().into_iter().collect();
        let gossiper = values.create_gossiper(&own.to_string())?;
        Ok(gossiper.with_addressing(Box::new(Udp { local, seeds })))
    }
}

/// Returns the address at which the other members reach a socket.
fn own_address(local: SocketAddr, advertise: Option<&str>) -> Result<SocketAddr, Error> {
    let mut own = local;
    if let Some(text) = advertise {
        let invalid = |cause| InvalidOption(format!("advertise is {text:?}, but {cause}"));
        let address = Address::parse_option(text).map_err(invalid)?;
        own.set_port(address.port.unwrap_or(local.port()));
        if matches!(address.machine, Machine::Name(_)) || own.port() == 0 {
            return Err(invalid("must be numeric, as in 10.0.0.7:7946".into()).into());
        }
        own = address.machine.at(own.port()).unwrap_or(own);
    }
    if own.ip().is_unspecified() {
        return Err(Error::Address(format!(
            "the other members cannot call {own}: bind the socket to one address of this machine, \
             or set the option advertise to one"
        )));
    }
    Ok(canonical(own))
}

/// Parses a socket address. It skips a zone, which can be the name of an interface.
fn parse(spelling: &[u8]) -> Option<SocketAddr> {
    let text = str::from_utf8(spelling).ok()?;
    let Some((ip, rest)) = text.split_once('%') else { return text.parse().ok() };
    format!("{ip}]{}", rest.split_once(']')?.1).parse().ok()
}

#[derive(Debug)]
struct Udp {
    local: SocketAddr,
    seeds: Seeds,
}

impl Addressing for Udp {
    fn sender(&self, given: &[u8]) -> Vec<u8> {
        parse(given).map_or_else(|| given.into(), |it| canonical(it).to_string().into())
    }

    fn destination(&self, address: &[u8]) -> Option<Vec<u8>> {
        Some(destination(self.local, parse(address)?)?.to_string().into())
    }

    fn update_seeds(&mut self, gossiper: &mut plasmid_core::Gossiper) -> bool {
        self.seeds.update(gossiper)
    }

    fn is_looking_up(&self) -> bool {
        self.seeds.is_looking_up()
    }

    fn problems(&self) -> Vec<String> {
        self.seeds.problems()
    }
}
