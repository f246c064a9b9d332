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
mod describe;
mod duration;
mod error;
mod exit;
mod gossip;
mod gossiper;
mod green;
mod host;
mod interpreter;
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

use pyo3::prelude::*;

/// The extension module of the package `plasmid`. Import the package instead.
#[pymodule]
fn _native(module: &Bound<'_, PyModule>) -> PyResult<()> {
    let py = module.py();
    // This comes first, because the exports are objects of the first interpreter too.
    interpreter::claim(py)?;
    export(module)?;
    option_docs::document(&py.get_type::<host::Host>(), &py.get_type::<node::Node>())?;
    // Make `isinstance(host.shared, MutableMapping)` true.
    let mapping = py.import("collections.abc")?.getattr("MutableMapping")?;
    mapping.call_method1("register", (py.get_type::<shared_map::SharedMap>(),))?;
    // The first call must come before any fork.
    drop(plasmid::thread_builder());
    // A forked child must not write to the hosts that it inherits.
    Ok(sys::detect_forks()?)
}

fn export(module: &Bound<'_, PyModule>) -> PyResult<()> {
    module.add_class::<batch::Batch>()?;
    module.add_class::<gossiper::Gossiper>()?;
    module.add_class::<host::Host>()?;
    module.add_class::<live::Diffs>()?;
    module.add_class::<live::Live>()?;
    module.add_class::<messages::Messages>()?;
    module.add_class::<news::News>()?;
    module.add_class::<node::Node>()?;
    module.add_class::<receipt::Receipt>()?;
    module.add_class::<shared_map::SharedMap>()?;
    module.add_class::<state::DurableState>()?;
    module.add_class::<state::LocalState>()?;
    module.add_class::<stream::Exchange>()?;
    module.add_class::<stream::Stream>()?;
    module.add_class::<tickets::Tickets>()?;
    module.add_class::<totals::Totals>()?;
    module.add_class::<watch::Watch>()?;
    module.add_function(wrap_pyfunction!(option_docs::option_types, module)?)?;
    module.add_function(wrap_pyfunction!(secrets::new_secret, module)?)?;
    // All parts of plasmid have the same version.
    module.add("__version__", env!("CARGO_PKG_VERSION"))
}
