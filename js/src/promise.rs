//! Background work whose result settles a JavaScript promise.

use napi::bindgen_prelude::{Env, ToNapiValue, TypeName};
use napi::{Error, Task};

use crate::error::js_error;

type Work<R> = Box<dyn FnOnce() -> Result<R, plasmid::Error> + Send>;

/// A short task, such as a disk write, that runs on the libuv thread pool.
pub struct Job<R>(Option<Work<R>>);

impl<R> Job<R> {
    pub(crate) fn new(work: impl FnOnce() -> Result<R, plasmid::Error> + Send + 'static) -> Self {
        Job(Some(Box::new(work)))
    }
}

impl<R: ToNapiValue + TypeName + Send + 'static> Task for Job<R> {
    type Output = R;
    type JsValue = R;

    fn compute(&mut self) -> napi::Result<R> {
        // Node.js runs each task only once, so this error is unreachable.
        let work = self
            .0
            .take()
            .ok_or_else(|| Error::from_reason("INTERNAL\nthis task has already run"))?;
        catch_panic(work)
    }

    fn resolve(&mut self, _: Env, output: R) -> napi::Result<R> {
        Ok(output)
    }
}

/// Runs `work` and converts a panic to an error.
pub(crate) fn catch_panic<R>(work: impl FnOnce() -> Result<R, plasmid::Error>) -> napi::Result<R> {
    let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(work));
    result.unwrap_or(Err(plasmid::Error::Panicked)).map_err(js_error)
}
