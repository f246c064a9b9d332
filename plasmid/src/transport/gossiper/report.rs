//! The numbers, the problems and the diagnostic report of a gossiper.

use std::time::Duration;

use plasmid_core::GossiperMember;
use plasmid_core::internal::{ChannelReport, Sample};

use crate::error::Error;
use crate::report::{self, Field, Report, list, millis, object, or_null, text};
use crate::transport::gossiper::Gossiper;

impl Gossiper {
    /// Returns the names and values of all numbers for monitoring, such as `members_alive` and
    /// `bytes_in`. Later versions can add names.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`](crate::Host::get).
    pub fn counters(&self) -> Result<Vec<(&'static str, u64)>, Error> {
        Ok(self.sample()?.counters())
    }

    /// Returns the [`counters`](Gossiper::counters) in the text format of Prometheus. Serve it with
    /// the content type `text/plain; version=0.0.4`.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`](crate::Host::get).
    pub fn metrics(&self) -> Result<String, Error> {
        Ok(self.sample()?.to_prometheus())
    }

    /// Returns a message for each current problem, such as a silent seed, a sender with another
    /// secret, a slow link, members with different limits, or a file that cannot be written.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`](crate::Host::get).
    pub fn problems(&self) -> Result<Vec<String>, Error> {
        let of_core = self.host.read(|host| self.core.problems(host))?;
        Ok([self.own_problems(), of_core].concat())
    }

    /// Returns a diagnostic report as JSON: the host's id and cluster, the counters, the members,
    /// the open channels, the current problems, and the last warning of each kind. Invalid UTF-8 in
    /// a name is replaced by U+FFFD.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`](crate::Host::get).
    pub fn report(&self) -> Result<String, Error> {
        let (channels, events) =
            self.host.read(|host| (self.core.open_channels(host), last_warnings(host)))?;
        let report = Report {
            own_fields: vec![
                ("ready", self.is_ready().to_string()),
                ("channels", list(channels.into_iter().map(channel))),
            ],
            counters: self.counters()?,
            members: self.members()?.into_iter().map(member).collect(),
            problems: self.problems()?,
            events,
        };
        report.into_json(&self.host)
    }

    fn sample(&self) -> Result<Sample, Error> {
        let mut sample = self.host.read(|host| self.core.sample(host))?;
        sample.problems += self.own_problems().len() as u64;
        sample.storage_errors = self.host.node_parts().storage_errors();
        Ok(sample)
    }

    /// The problems with what the core does not know: files and names.
    fn own_problems(&self) -> Vec<String> {
        let of_names = self.addressing.iter().flat_map(|it| it.problems());
        self.host.file_problem().into_iter().chain(of_names).collect()
    }
}

fn member(member: GossiperMember) -> String {
    let own_fields = [
        ("addresses", list(member.address.map(text))),
        ("relays", list(member.relays.into_iter().map(text))),
        ("last_answer_ms", or_null(member.last_answer.map(millis))),
        ("round_trip_ms", or_null(member.round_trip.map(millis))),
    ];
    report::member(&member.id, member.state, member.version.as_deref(), own_fields)
}

fn channel(channel: ChannelReport) -> String {
    object([
        ("peer", or_null(channel.peer.map(text))),
        ("address", text(channel.address)),
        ("purpose", text(channel.purpose)),
        ("age_ms", channel.age_ms.to_string()),
        ("silence_ms", channel.silence_ms.to_string()),
    ])
}

fn last_warnings(host: &plasmid_core::Host) -> Vec<Vec<Field>> {
    let now = host.view().now().unwrap_or_default();
    let mut events = Vec::new();
    for (age_ms, warning) in host.last_warnings() {
        let at = now.saturating_sub(Duration::from_millis(age_ms));
        events.push(vec![("at_ms", millis(at)), ("text", text(warning.to_string()))]);
    }
    events
}
