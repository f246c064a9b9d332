//! `bench confirm`: a write and its confirmation, beside `SET` and `WAIT` on Redis with replicas.
//!
//! Each size of cluster runs in its own namespaces. `benches/README.md` describes the method.

use std::env::current_exe;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use plasmid::Node;

use crate::delivery::isolated;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const SIZES: [usize; 4] = [3, 10, 25, 50];
const PAUSES: [Duration; 2] = [Duration::ZERO, Duration::from_millis(5)];
const REDIS_PORT: usize = 6379;
const TIMEOUT: Duration = Duration::from_secs(30);
const VALUE: &str = "0123456789abcdef0123456789abcdef";

/// The systems take this many turns, so that a change of the machine's speed affects all alike.
const TURNS: usize = 5;
const TURN: Duration = Duration::from_millis(300);

/// Returns the table for all sizes.
pub(crate) fn table() -> Result<String> {
    if Command::new("redis-server").arg("--version").output().is_err() {
        return Ok("The confirmations are skipped, because redis-server is missing.".to_owned());
    }
    let mut table =
        "Write and confirmation in µs: median, 99th percentile, and median against Redis\n\n\
         | Members | Pause | Own key | Shared key | Redis |\n|---|---|---|---|---|\n"
            .to_owned();
    for size in SIZES {
        let mut command = isolated();
        command.arg(current_exe()?).args(["confirm-cluster", &size.to_string()]);
        let output = command.stderr(Stdio::inherit()).output()?;
        if !output.status.success() {
            return Err(format!("the cluster of {size} members has failed").into());
        }
        table += &String::from_utf8(output.stdout)?;
    }
    Ok(table)
}

/// Runs a member that does nothing. It ends with its PID namespace.
pub(crate) fn member() -> Result<()> {
    let _node = Node::builder("confirm").start()?;
    loop {
        std::thread::park();
    }
}

/// Starts both clusters, and prints a row for each pause.
pub(crate) fn cluster(size: &str) -> Result<()> {
    let size: usize = size.parse()?;
    let confirming = (size - 1).min(3);
    let node = Node::builder("confirm").start()?;
    for _ in 1..size {
        Command::new(current_exe()?).arg("confirm-member").spawn()?;
    }
    let mut redis = Redis::start(confirming)?;
    let start = Instant::now();
    while node.members()?.len() < size && start.elapsed() < TIMEOUT {
        sleep(Duration::from_millis(100));
    }
    let host = node.host();
    host.wait_seen(None, Some(size as u64 - 1), TIMEOUT)?;
    sleep(Duration::from_secs(3));
    for pause in PAUSES {
        let mut samples = [const { Vec::new() }; 3];
        for _ in 0..TURNS {
            let [own, shared, theirs] = &mut samples;
            measure(own, pause, || {
                Ok(host.wait_seen(Some(host.set("k", VALUE)?), None, TIMEOUT)?)
            })?;
            measure(shared, pause, || {
                host.shared().set("k", VALUE)?;
                Ok(host.wait_seen(None, None, TIMEOUT)?)
            })?;
            measure(theirs, pause, || redis.set_and_wait())?;
        }
        samples.iter_mut().for_each(|samples| samples.sort_unstable());
        let [own, shared, theirs] = samples.map(|all| [50, 99].map(|at| all[all.len() * at / 100]));
        let times =
            |[median, tail]: [Duration; 2]| format!("{}, {}", median.as_micros(), tail.as_micros());
        let [own, shared] = [own, shared]
            .map(|ours| format!("{}, {:.1} ×", times(ours), ours[0].div_duration_f64(theirs[0])));
        println!("| {size} | {} ms | {own} | {shared} | {} |", pause.as_millis(), times(theirs));
    }
    // The members end with this process, and need no hand-over.
    std::mem::forget(node);
    Ok(())
}

/// Repeats `work` for one turn.
fn measure(
    samples: &mut Vec<Duration>,
    pause: Duration,
    mut work: impl FnMut() -> Result<()>,
) -> Result<()> {
    let end = Instant::now() + TURN;
    while Instant::now() < end {
        let start = Instant::now();
        work()?;
        samples.push(start.elapsed());
        sleep(pause);
    }
    // Let the system finish its work before the next one starts.
    sleep(Duration::from_millis(50));
    Ok(())
}

/// A client of a Redis server that has replicas.
struct Redis {
    connection: BufReader<TcpStream>,
    replicas: usize,
}

impl Redis {
    fn start(replicas: usize) -> Result<Self> {
        for number in 0..=replicas {
            let mut command = Command::new("redis-server");
            command.args(["--port", &(REDIS_PORT + number).to_string(), "--bind", "127.0.0.1"]);
            // No server writes a file.
            command.args(["--save", "", "--repl-diskless-load", "swapdb"]);
            command.args(["--repl-diskless-sync-delay", "0"]);
            if number > 0 {
                command.args(["--replicaof", "127.0.0.1", &REDIS_PORT.to_string()]);
            }
            command.stdout(Stdio::null()).spawn()?;
        }
        sleep(Duration::from_secs(1));
        let connection = TcpStream::connect(format!("127.0.0.1:{REDIS_PORT}"))?;
        connection.set_nodelay(true)?;
        let mut redis = Redis { connection: BufReader::new(connection), replicas };
        redis.set_and_wait()?;
        Ok(redis)
    }

    /// Sends the two commands one after the other, as a client library does.
    fn set_and_wait(&mut self) -> Result<()> {
        self.call(&format!("SET k {VALUE}\r\n"), "+OK")?;
        let wait = format!("WAIT {} {}\r\n", self.replicas, TIMEOUT.as_millis());
        self.call(&wait, &format!(":{}", self.replicas))
    }

    fn call(&mut self, command: &str, expected: &str) -> Result<()> {
        self.connection.get_mut().write_all(command.as_bytes())?;
        let mut reply = String::new();
        self.connection.read_line(&mut reply)?;
        if reply.trim_end() == expected {
            Ok(())
        } else {
            Err(format!("Redis says {reply}").into())
        }
    }
}
