//! The command `plasmid`.
//!
//! A short command joins the cluster as a visitor (`visit.rs`), does its work (`commands/`), and
//! waits until members hold its writes (`confirm.rs`). `agent.rs` runs a long-lived node instead.

#![forbid(unsafe_code)]

mod agent;
mod args;
mod commands;
mod complete;
mod confirm;
mod connection;
mod document;
mod entries;
mod failure;
mod flags;
mod hyphens;
mod input;
mod limits;
mod output;
mod parallel;
mod progress;
mod sys;
mod text;
mod visit;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{ArgMatches, CommandFactory as _, FromArgMatches as _};
use plasmid::NodeBuilder;
use plasmid::core::internal::Scope;

use crate::args::{Command, Program};
use crate::commands::{bulk, doctor, inspect, members, messages, read, totals, watch, write};
use crate::complete::complete_view;
use crate::failure::{Code, Failure, Result};
use crate::output::{Output, tell};
use crate::text::quoted;
use crate::visit::Visit;

/// Runs the command with the arguments of this process.
pub fn main() -> ExitCode {
    let matches = hyphens::matches(flags::add(Program::command()));
    let program = Program::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let mut out = Output::new(program.json);
    let result = run(&mut out, program, matches.subcommand().map_or(&matches, |(_, own)| own));
    let flushed = out.flush();
    match result.and(flushed) {
        Ok(()) | Err(Failure { code: Code::ClosedPipe, .. }) => ExitCode::SUCCESS,
        Err(Failure { code, message }) => {
            tell(&message);
            ExitCode::from(code as u8)
        }
    }
}

fn run(out: &mut Output, program: Program, matches: &ArgMatches) -> Result {
    let Program { command, timeout, .. } = program;
    let settings = || flags::settings(matches).map_err(Failure::usage);
    let join = |scope: Scope| {
        Visit::join(settings()?, timeout, |node| node.visitor().scope(scope.clone()))
    };
    let join_to_write = |scope: Scope| {
        Visit::join(settings()?, timeout, |node| node.courier().scope(scope.clone()))
    };
    let only = |key: &[u8]| Scope::Key(key.into());
    let below = |key: &[u8]| Scope::Prefix(key.into());
    match command {
        Command::Get { key, owner } => {
            let key = key.as_encoded_bytes();
            read::get(out, &join(only(key))?, owner.id(), key)
        }
        Command::List { prefix, owner } => {
            let prefix = bytes(&prefix).unwrap_or_default();
            read::list(
                out,
                entries::list(&complete_view(&join(below(prefix))?)?, owner.id(), prefix)?,
            )
        }
        Command::Export { prefix, owner } => {
            let prefix = bytes(&prefix).unwrap_or_default();
            read::export(out, &join(below(prefix))?, owner.id(), prefix)
        }
        Command::Set { key, value, ttl, quorum } => {
            let key = shared_key(&key)?;
            let confirmed = write::set(&join_to_write(only(key))?, key, &value, ttl, quorum)?;
            write::report(out, &format!("Set {}", quoted(key)), confirmed)
        }
        Command::Delete { key, prefix: true, dry_run, quorum } => {
            let empty = || Failure::usage("the prefix is empty, and would delete all shared keys");
            let prefix = shared_key(Some(&key).filter(|key| !key.is_empty()).ok_or_else(empty)?)?;
            bulk::delete(out, || join_to_write(below(prefix)), prefix, dry_run, quorum)
        }
        Command::Delete { key, quorum, .. } => {
            let key = shared_key(&key)?;
            let confirmed = write::delete(&join_to_write(only(key))?, key, quorum)?;
            write::report(out, &format!("Deleted {}", quoted(key)), confirmed)
        }
        Command::Import(args) => bulk::import(out, join_to_write, &args),
        Command::Watch(args) => {
            watch::run(out, || Visit::join(settings()?, timeout, NodeBuilder::visitor), &args)
        }
        Command::Broadcast(message) => {
            let confirmed = messages::send(settings()?, timeout, None, &message)?;
            write::report(out, "Sent", confirmed)
        }
        Command::Send { member, message } => {
            let id = member.as_encoded_bytes();
            write::report(out, "Sent", messages::send(settings()?, timeout, Some(id), &message)?)
        }
        Command::Messages { prefix } => {
            let visit = Visit::join(settings()?, timeout, NodeBuilder::visitor)?;
            messages::print_all(out, &visit, bytes(&prefix).unwrap_or_default())
        }
        Command::Total { key, prefix } => {
            let visit = join(Scope::Totals)?;
            let print = if prefix { totals::list } else { totals::get };
            print(out, &visit, key.as_encoded_bytes())
        }
        Command::Clear { key, prefix, dry_run, quorum } => {
            if prefix && key.is_empty() {
                return Err(Failure::usage("the prefix is empty, and would clear all totals"));
            }
            let visit = join_to_write(Scope::Totals)?;
            let reach = if prefix { totals::Reach::Prefix } else { totals::Reach::Key };
            totals::clear(out, &visit, key.as_encoded_bytes(), reach, dry_run, quorum)
        }
        Command::Members { state } => members::list(out, &join(only(&[]))?, state.as_deref()),
        Command::Evict { member, quorum } => {
            let id = member.as_encoded_bytes();
            let confirmed = members::evict(&join_to_write(only(&[]))?, id, quorum)?;
            write::report(out, &format!("Evicted {}", quoted(id)), confirmed)
        }
        Command::Doctor { key } => doctor::run(out, settings()?, timeout, bytes(&key)),
        Command::Inspect { file, export, set_aside, owner } => {
            inspect::run(out, &file, owner.id(), export, set_aside)
        }
        Command::Agent(args) => agent::run(args, settings()?).map_err(Failure::usage),
        Command::Secret => match plasmid::new_secret()? {
            secret if out.is_json => out.json(&secret.into()),
            secret => out.line(&secret),
        },
        Command::Completions { shell } => {
            let mut program = flags::add(Program::command());
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut program, "plasmid", &mut script);
            out.bytes(&script)
        }
    }
}

fn bytes(argument: &Option<OsString>) -> Option<&[u8]> {
    argument.as_ref().map(|text| text.as_encoded_bytes())
}

fn shared_key(argument: &OsString) -> Result<&[u8]> {
    let key = argument.as_encoded_bytes();
    limits::check_key(key).map(|()| key).map_err(Failure::usage)
}
