//! On Unix, an event loop polls a descriptor.

use std::os::fd::AsRawFd as _;

use pyo3::prelude::*;

use crate::news::News;

#[pymethods]
impl News {
    fn fileno(&self) -> i32 {
        self.news.as_raw_fd()
    }
}
