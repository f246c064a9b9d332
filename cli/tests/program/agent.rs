//! Tests `plasmid agent` as a process. js/test/page.test.js tests its page in a browser.

mod access;
mod changes;
mod follow;
mod helpers;
mod keys;
mod process;
mod service;
