//! Reports a fork. This affects all hosts of the process, so the test has its own program.

#![allow(deprecated)]

use plasmid::core::{Config, Host};
use plasmid::deprecated::store::StoreError;
use plasmid_shared::{Process, SharedError, SharedHost};

#[test]
fn an_inherited_host_refuses_changes() -> Result<(), plasmid::Error> {
    let host = SharedHost::new(Host::new(b"a", plasmid::new_process()?, Config::default())?);
    let parent = Process::this();
    assert_eq!((Process::this(), host.change(|_| ())), (parent, Ok(())));
    Process::was_forked();
    assert_ne!(Process::this(), parent);
    assert_eq!(host.change(|_| ()), Err(SharedError::Store(StoreError::Inherited)));
    Ok(())
}
