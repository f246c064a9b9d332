//! The subcommands and their arguments. `flags.rs` adds the options of the node.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand};

use crate::text::parse_time;

use crate::agent;

const EXIT_CODES: &str =
    "Exit codes: 0 done, 1 no such key, 2 usage, 3 no cluster, 4 not confirmed.
Secrets come from PLASMID_SECRETS or --secrets-file.";

/// Read, write and diagnose a plasmid cluster
#[derive(Debug, Parser)]
#[command(name = "plasmid", version, after_help = EXIT_CODES)]
pub(crate) struct Program {
    #[command(subcommand)]
    pub(crate) command: Command,
    /// Print JSON
    #[arg(long, global = true, display_order = 100)]
    pub(crate) json: bool,
    /// How long to wait without progress: for the cluster, and then for confirmations
    #[arg(long, global = true, display_order = 100, value_name = "TIME")]
    #[arg(default_value = "10s", value_parser = parse_time)]
    pub(crate) timeout: Duration,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Print the value of a shared key
    Get {
        /// The key
        key: OsString,
        #[command(flatten)]
        owner: Owner,
    },
    /// Set a shared key, and wait until members have confirmed it
    #[command(allow_negative_numbers = true)]
    Set {
        /// The key, of 1 to 128 bytes
        key: OsString,
        /// The value, or - for the exact bytes of standard input
        value: OsString,
        /// Let the key expire after this time, such as 30s or 2h
        #[arg(long, value_name = "TIME", value_parser = parse_time)]
        ttl: Option<Duration>,
        #[command(flatten)]
        quorum: Quorum,
    },
    /// Delete a shared key, and wait until members have confirmed it
    Delete {
        /// The key
        key: OsString,
        /// Delete all shared keys that start with KEY
        #[arg(long)]
        prefix: bool,
        /// Only print what would be deleted
        #[arg(long, requires = "prefix")]
        dry_run: bool,
        #[command(flatten)]
        quorum: Quorum,
    },
    /// List the shared keys with their values
    List {
        /// Only the keys that start with this
        prefix: Option<OsString>,
        #[command(flatten)]
        owner: Owner,
    },
    /// Print a line for each change, or run a command for it
    Watch(Watch),
    /// Send a message to all members, and wait until members have confirmed it
    #[command(allow_negative_numbers = true)]
    Broadcast(Outgoing),
    /// Send a message to one member, and wait until members have confirmed it
    #[command(allow_negative_numbers = true)]
    Send {
        /// The id of the member
        #[arg(value_name = "ID")]
        member: OsString,
        #[command(flatten)]
        message: Outgoing,
    },
    /// Print a line for each broadcast, and for each gap
    Messages {
        /// Only the topics that start with this
        prefix: Option<OsString>,
    },
    /// Print a total, or 0 if there is none
    Total {
        /// The prefix and the name of the total, such as hits/alice
        key: OsString,
        /// List all totals whose keys start with KEY
        #[arg(long)]
        prefix: bool,
    },
    /// End a total, and wait until members have confirmed it
    Clear {
        /// The prefix and the name of the total, such as hits/alice
        key: OsString,
        /// End all totals whose keys start with KEY
        #[arg(long)]
        prefix: bool,
        /// Only print the totals that would end
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        quorum: Quorum,
    },
    /// List the members with their states, addresses, machines, zones and versions
    Members {
        /// Only the members in this state
        #[arg(long, value_parser = ["alive", "suspect", "failed", "stopped"])]
        state: Option<String>,
    },
    /// Remove a dead member and its keys
    Evict {
        /// The id of the member
        #[arg(value_name = "ID")]
        member: OsString,
        #[command(flatten)]
        quorum: Quorum,
    },
    /// Print the shared keys as JSON, for `import`
    Export {
        /// Only the keys that start with this
        prefix: Option<OsString>,
        #[command(flatten)]
        owner: Owner,
    },
    /// Set the shared keys of a JSON file, a .env file or an export of Consul
    Import(Import),
    /// Try each seed and member, and name what is wrong
    Doctor {
        /// Also name the members that lack this shared key
        key: Option<OsString>,
    },
    /// Check and print a stored file without changing it
    Inspect {
        /// A state file, a snapshot, or a file of a data directory
        file: PathBuf,
        /// Print only the readable keys, as JSON for `import`
        #[arg(long)]
        export: bool,
        /// Print the shared keys that are set aside, instead of the live ones
        #[arg(long, conflicts_with = "member")]
        set_aside: bool,
        #[command(flatten)]
        owner: Owner,
    },
    /// Run a long-lived node, as a seed and keeper of the shared keys
    Agent(agent::Args),
    /// Print a new secret
    Secret,
    /// Print the completions for a shell
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
}

#[derive(Args, Debug)]
pub(crate) struct Owner {
    /// Read the own keys of this member, instead of the shared keys
    #[arg(long, value_name = "ID")]
    member: Option<OsString>,
}

impl Owner {
    pub(crate) fn id(&self) -> Option<&[u8]> {
        self.member.as_ref().map(|id| id.as_encoded_bytes())
    }
}

#[derive(Args, Clone, Copy, Debug)]
pub(crate) struct Quorum {
    /// Wait until every live member has confirmed
    #[arg(long)]
    pub(crate) all: bool,
    /// Wait until members on this many other machines have confirmed
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub(crate) machines: u64,
}

#[derive(Args, Debug)]
pub(crate) struct Outgoing {
    /// The topic
    pub(crate) topic: OsString,
    /// The value, or - for the exact bytes of standard input
    pub(crate) value: OsString,
    #[command(flatten)]
    pub(crate) quorum: Quorum,
}

#[derive(Args, Debug)]
pub(crate) struct Import {
    /// The file, of at most 256 MiB, or - for standard input
    pub(crate) file: PathBuf,
    #[command(flatten)]
    pub(crate) reading: Reading,
    /// Delete the other shared keys: those below PREFIX, or below --prefix, or else all
    #[arg(long, value_name = "PREFIX", require_equals = true)]
    #[arg(value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(crate) prune: Option<Option<String>>,
    /// Only print what would change
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) quorum: Quorum,
}

#[derive(Args, Debug)]
pub(crate) struct Reading {
    /// Put this before each key, such as flags/
    // An unset variable in a script must not make --prune delete everything.
    #[arg(long, value_parser = clap::builder::NonEmptyStringValueParser::new())]
    prefix: Option<String>,
    /// Read all objects as nested settings, even those with a field `value`
    #[arg(long)]
    pub(crate) nested: bool,
    /// Store each value as JSON, so that a string keeps its quotes
    #[arg(long)]
    pub(crate) keep_types: bool,
}

impl Reading {
    pub(crate) fn prefix(&self) -> &[u8] {
        self.prefix.as_deref().unwrap_or_default().as_bytes()
    }
}

#[derive(Args, Debug)]
pub(crate) struct Watch {
    /// Only the keys that start with this
    pub(crate) prefix: Option<OsString>,
    /// Only the shared keys
    #[arg(long, conflicts_with = "member")]
    pub(crate) shared: bool,
    /// Only the own keys and the state of this member
    #[arg(long, value_name = "ID")]
    pub(crate) member: Option<OsString>,
    /// Skip the current state
    #[arg(long)]
    pub(crate) updates: bool,
    /// Report a burst once, after this pause, and only if a key has really changed. The command
    /// then gets lines of JSON on standard input
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub(crate) settle: Option<Duration>,
    /// End a run of the command after this time
    #[arg(long, value_name = "TIME", value_parser = parse_time, requires = "command")]
    pub(crate) run_timeout: Option<Duration>,
    /// Wait for a cluster that has not started yet
    #[arg(long)]
    pub(crate) wait: bool,
    /// The command. It gets PLASMID_CHANGE, PLASMID_KEY, PLASMID_VALUE and PLASMID_MEMBER
    #[arg(last = true)]
    pub(crate) command: Vec<OsString>,
}
