//! The extension module of the Python package `plasmid`: nodes, hosts and streams as classes.
//!
//! This crate converts arguments, results and errors. The protocol and the network are in the crate
//! `plasmid`.

#![deny(unsafe_code)]

mod answer;
mod argument;
mod batch;
mod change;
mod clock;
mod config;
mod deprecated;
mod describe;
mod duration;
mod error;
mod exit;
mod gossip;
mod gossiper;
mod green;
mod host;
mod json;
mod live;
mod messages;
mod news;
mod node;
mod node_log;
mod option_docs;
mod options;
mod read;
mod receipt;
mod secrets;
mod shared_map;
mod state;
mod stream;
mod sys;
mod text;
mod threads;
mod tickets;
mod totals;
mod value;
mod wait;
mod watch;
mod write;

/// The extension module of the package `plasmid`. Import the package instead.
#[pyo3::pymodule]
mod _native {
    use pyo3::prelude::*;

    #[pymodule_export]
    use crate::{
        batch::Batch,
        gossiper::Gossiper,
        host::Host,
        live::{Diffs, Live},
        messages::Messages,
        news::News,
        node::Node,
        option_docs::option_types,
        receipt::Receipt,
        secrets::new_secret,
        shared_map::SharedMap,
        state::{DurableState, LocalState},
        stream::{Exchange, Stream},
        tickets::Tickets,
        totals::Totals,
        watch::Watch,
    };

    /// The version of the package. All parts of plasmid have the same version.
    #[pymodule_export]
    #[allow(non_upper_case_globals)]
    const __version__: &str = env!("CARGO_PKG_VERSION");

    #[pymodule_init]
    fn init(module: &Bound<'_, PyModule>) -> PyResult<()> {
        let py = module.py();
        crate::option_docs::document(&py.get_type::<Host>(), &py.get_type::<Node>())?;
        // Make `isinstance(host.shared, MutableMapping)` true.
        let mapping = py.import("collections.abc")?.getattr("MutableMapping")?;
        mapping.call_method1("register", (py.get_type::<SharedMap>(),))?;
        // A forked child must not write to the hosts that it inherits.
        Ok(crate::sys::detect_forks()?)
    }
}
