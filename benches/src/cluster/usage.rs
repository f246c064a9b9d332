//! CPU and network usage, read from `/proc`.

use std::error::Error;
use std::fs;
use std::time::Duration;

/// Returns the CPU time of all threads of a process, with nanosecond resolution.
pub(crate) fn cpu(process: u32) -> Result<Duration, Box<dyn Error>> {
    let mut time = 0;
    for thread in fs::read_dir(format!("/proc/{process}/task"))? {
        let text = fs::read_to_string(thread?.path().join("schedstat"))?;
        time += text.split(' ').next().unwrap_or_default().parse::<u64>()?;
    }
    Ok(Duration::from_nanos(time))
}

/// Returns the bytes sent over loopback in this network namespace, including packet headers.
pub(crate) fn bytes() -> Result<u64, Box<dyn Error>> {
    // Each line has an interface name, eight receive counters and eight transmit counters. The
    // first counter of each group is the byte count.
    let text = fs::read_to_string("/proc/net/dev")?;
    let loopback = text.lines().find_map(|line| line.trim_start().strip_prefix("lo:"));
    let bytes = loopback.and_then(|line| line.split_whitespace().nth(8));
    Ok(bytes.ok_or("there is no loopback interface")?.parse()?)
}
