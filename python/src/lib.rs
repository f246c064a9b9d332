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
    use crate::batch::Batch;
    #[pymodule_export]
    use crate::gossiper::Gossiper;
    #[pymodule_export]
    use crate::host::Host;
    #[pymodule_export]
    use crate::live::{Diffs, Live};
    #[pymodule_export]
    use crate::messages::Messages;
    #[pymodule_export]
    use crate::news::News;
    #[pymodule_export]
    use crate::node::Node;
    #[pymodule_export]
    use crate::option_docs::option_types;
    #[pymodule_export]
    use crate::receipt::Receipt;
    #[pymodule_export]
    use crate::secrets::new_secret;
    #[pymodule_export]
    use crate::shared_map::SharedMap;
    #[pymodule_export]
    use crate::state::{DurableState, LocalState};
    #[pymodule_export]
    use crate::stream::{Exchange, Stream};
    #[pymodule_export]
    use crate::totals::Totals;
    #[pymodule_export]
    use crate::watch::Watch;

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
