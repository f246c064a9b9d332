//! The argument `now_ms`, and the check of its unit.

use std::ops::Range;
use std::time::Duration;

use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;

use crate::argument::Unsigned;
use crate::threads::HostHandle;

/// The Unix times of the years 2001 to 2286, in seconds. As milliseconds, they are in early 1970.
const PLAUSIBLE_UNIX_SECONDS: Range<u64> = 1_000_000_000..10_000_000_000;

/// Converts the argument `now_ms` of the method `call`.
///
/// An uptime in milliseconds looks like a Unix time in seconds from its 12th day on. So this
/// refuses only a time that would make the host ignore its peers, and that continues no such clock.
pub(crate) fn checked_time(
    py: Python<'_>,
    host: &HostHandle,
    call: &str,
    now_ms: Option<Unsigned>,
) -> PyResult<Option<Duration>> {
    let Some(Unsigned(ms)) = now_ms else { return Ok(None) };
    let now = Duration::from_millis(ms);
    // The caller reports a closed or inherited host. A gossiper may still work after a close.
    if PLAUSIBLE_UNIX_SECONDS.contains(&ms) && host.check_open().is_ok() {
        let is_uptime = |clock| clock < Duration::from_millis(PLAUSIBLE_UNIX_SECONDS.end);
        if host.read(py, |it| it.is_too_early(now) && !it.view().now().is_some_and(is_uptime))? {
            return Err(PyValueError::new_err(format!(
                "now_ms is {ms}, which looks like seconds: call {call} for the time of the system, \
                 or pass milliseconds"
            )));
        }
    }
    Ok(Some(now))
}
