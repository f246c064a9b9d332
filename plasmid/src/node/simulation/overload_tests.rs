//! Tests of machines whose processors cannot keep up.

use std::time::Duration;

use crate::node::simulation::checks::{SECOND, has_converged, with_seeds};
use crate::node::simulation::tcp::Cluster;
