//! Executes the calls that create and use gossipers.

use std::time::Duration;

use plasmid::{Gossiper, GossiperConfig, Host};

use super::value::Value::{Bytes, List, Number};
use super::{Failure, Outcome, Setting, Value, unknown};

/// Executes `gossiper ADDRESS SEED ...`.
pub(super) fn new(host: &Host, arguments: &[Value], options: &[Setting<'_>]) -> Outcome<Gossiper> {
    let [Bytes(address), seeds @ ..] = arguments else {
        return Err(unknown("gossiper", arguments));
    };
    let mut config = GossiperConfig::new(address);
    for seed in seeds {
        let Bytes(seed) = seed else { return Err(unknown("gossiper", arguments)) };
        config = config.seed(seed);
    }
    let time = Duration::from_millis;
    for (name, value) in options {
        match (*name, value) {
            ("budget", &Number(bytes)) => config.budget = bytes as usize,
            ("interval_ms", &Number(ms)) => config.interval = time(ms),
            ("bytes_per_second", &Number(rate)) => config.bytes_per_second = rate,
            ("failure_timeout_ms", &Number(ms)) => config.failure_timeout = Some(time(ms)),
            ("evict_after_ms", &Number(ms)) => config.evict_after = Some(time(ms)),
            _ => return Err(Failure::Fault(format!("unknown option {name}={value}"))),
        }
    }
    Ok(Gossiper::new(host, config)?)
}

pub(super) fn call(gossiper: &mut Gossiper, verb: &str, arguments: &[Value]) -> Outcome {
    Ok(match (verb, arguments) {
        ("add_seed", [Bytes(address)]) => gossiper.add_seed(address)?.into(),
        ("receive", [Bytes(datagram), Bytes(sender), Number(now)]) => {
            gossiper.receive_at(datagram, sender, Duration::from_millis(*now))?.into()
        }
        ("transmit", [Number(now)]) => {
            let all = gossiper.transmit_at(Duration::from_millis(*now))?;
            all.into_iter().map(|(to, datagram)| List(vec![Bytes(to), Bytes(datagram)])).collect()
        }
        ("timeout_ms", []) => Number(gossiper.timeout().as_millis() as u64),
        ("has_left", []) => gossiper.has_left()?.into(),
        _ => return Err(unknown(verb, arguments)),
    })
}
