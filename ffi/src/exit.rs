//! Closes nodes when the process exits.

use std::sync::{Arc, Mutex, Once, PoisonError, Weak};

use plasmid::Node;

use crate::boundary::from_c;
use crate::handle::{Ref, catch};
use crate::node::plasmid_node;
use crate::status::{Failure, plasmid_status};
use crate::sys;

static NODES: Mutex<Vec<Weak<Node>>> = Mutex::new(Vec::new());

/// Make `exit` close the node, unless it is closed or freed before. Use this where the program has
/// no hook for the end of its process, as in PHP-FPM. It does not cover `_exit` or fatal signals.
///
/// Returns `PLASMID_NOT_FOUND` on Windows, which stops the node's thread before such a hook.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_close_at_exit(node: *mut plasmid_node) -> plasmid_status {
    static HOOK: Once = Once::new();
    from_c!(Ref(node));
    node.call(|node| {
        let run_at_exit = sys::RUN_AT_EXIT
            .ok_or_else(|| Failure::not_found("this platform cannot close a node at exit"))?;
        HOOK.call_once(|| run_at_exit(close_all));
        let mut nodes = NODES.lock().unwrap_or_else(PoisonError::into_inner);
        nodes.retain(|node| node.strong_count() > 0);
        nodes.push(Arc::downgrade(node));
        Ok(())
    })
}

extern "C" fn close_all() {
    // In a forked child, the thread that holds the lock may not exist.
    let Ok(nodes) = NODES.try_lock() else { return };
    for node in nodes.iter().filter_map(Weak::upgrade) {
        // A forked child gets an error, and so leaves the node of its parent alone.
        let _ = catch(|| Ok(node.close()?));
    }
}
