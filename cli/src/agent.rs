//! `plasmid agent`: a long-lived node.

use std::error::Error;

use plasmid::NodeBuilder;

/// The arguments of `plasmid agent`.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {}

/// Runs the node until the process ends.
pub(crate) fn run(_: Args, builder: NodeBuilder) -> Result<(), Box<dyn Error>> {
    let _node = builder.start()?;
    loop {
        std::thread::park();
    }
}
