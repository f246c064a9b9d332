//! The way of [warnings](crate::warnings) into a host and out of it. Programs use the methods of
//! the crate `plasmid` instead, so the documentation hides these.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use crate::host::Host;
use crate::round::Excess;
use crate::warnings::checks::{self, HostParts};
use crate::warnings::warning::Warning;

#[doc(hidden)]
impl Host {
    /// Adds a warning for the program, unless the last one about its subject is too recent.
    pub fn add_warning(&mut self, warning: Warning) {
        self.warnings.add(warning, self.data.state.env.elapsed_ms);
    }

    /// Takes the next warning of a host without a node.
    pub fn take_warning(&mut self) -> Option<Warning> {
        // A new warning would replace a waiting one, whose count would then be lost.
        if self.warnings.is_empty() {
            self.run_checks();
        }
        self.warnings.take()
    }

    /// Takes the texts of all warnings, including those that only a node gives.
    pub fn take_warnings(&mut self) -> Vec<String> {
        let mut warnings = self.warnings.take_all();
        self.checks.run_for_node(&self.data.state, &mut self.warnings);
        self.run_checks();
        warnings.extend(self.warnings.take_all());
        warnings.iter().map(Warning::to_string).collect()
    }

    /// Returns a warning about the limit that has last made the host skip an update. Returns `None`
    /// if that has not happened since the last call.
    pub fn take_excess_warning(&mut self) -> Option<Warning> {
        let Excess { limit, id, is_shared } = self.reconciler.take_excess()?;
        Some(Warning::Excess { limit, id: id.into(), is_shared })
    }

    /// Describes the shared values that are *set aside*, if any: old values that this host keeps
    /// but hides, because the cluster has deleted or replaced them.
    pub fn set_aside_problem(&self) -> Option<String> {
        checks::set_aside(&self.data.state).as_ref().map(Warning::to_string)
    }

    fn run_checks(&mut self) {
        let parts =
            HostParts { state: &self.data.state, identity: &self.identity, totals: &self.totals };
        self.checks.run(parts, &mut self.warnings);
    }
}
