//! The child process of the crash tests. It writes to a durable host and answers messages until it
//! is killed. [`Args`] describes its arguments.
//!
//! It reads commands from stdin: `go` starts the threads, `receive HEX` passes a message to the
//! host, and `close` closes the host and exits. It prints [`Line`]s to stdout. It also exits when
//! stdin or stdout is closed.

use std::io::Write as _;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};
use std::{env, io, thread};

use plasmid::{Config, DurableState, Error, FileDisk, Host, LocalState, Process};
use plasmid_core::persist;
use plasmid_tests::dump::Copy;
use plasmid_tests::words;
use plasmid_tests::writer::args::Args;
use plasmid_tests::writer::faulty_disk::FaultyDisk;
use plasmid_tests::writer::line::{Line, Opened};
use plasmid_tests::writer::{BUDGET, ID};

/// The interval between ticks of the host.
const TICK: Duration = Duration::from_millis(5);

fn main() -> ExitCode {
    let args = env::args().nth(1).expect("one argument");
    let args: Args = serde_json::from_str(&args).expect("valid arguments");
    let writer = match open(&args) {
        Ok(host) => Arc::new(Writer { host, args, is_closing: AtomicBool::new(false) }),
        Err(error) => {
            fail(&format!("{error:?}"));
            return ExitCode::FAILURE;
        }
    };
    for line in io::stdin().lines().map_while(Result::ok) {
        match line.split_once(' ').unwrap_or((&line, "")) {
            ("go", _) => writer.go(),
            ("receive", message) => writer.receive(message),
            _ => {
                writer.is_closing.store(true, Ordering::SeqCst);
                match writer.host.close() {
                    Ok(()) => print(&Line::Closed),
                    Err(error) => fail(&format!("{error:?}")),
                }
                break;
            }
        }
    }
    // `exit` skips destructors, so without the command `close` the file is left as after a kill.
    std::process::exit(0)
}

fn open(args: &Args) -> Result<Host, Error> {
    let Args { run, is_relaxed, has_history, .. } = *args;
    let config = Config { state: LocalState { history: has_history }, ..Config::default() };
    let disk = FaultyDisk::new(FileDisk::open(&args.path)?, args.fault);
    let process = Process { generation: 1, nonce: run, seed: run };
    let state = DurableState::on(disk).with_process(process);
    let host = Host::open(ID, config, if is_relaxed { state.relaxed() } else { state })?;
    if let Some(own) = host.view()?.participant(ID).map(Copy::of) {
        let (generation, max_version) = (own.generation, own.max_version);
        print(&Line::Open(Opened { generation, max_version, fingerprint: own.fingerprint() }));
    }
    Ok(host)
}

struct Writer {
    host: Host,
    args: Args,
    /// Set before the host is closed. Errors caused by closing are then expected.
    is_closing: AtomicBool,
}

impl Writer {
    /// Starts the writing threads and the ticking thread.
    fn go(self: &Arc<Self>) {
        for at in 0..self.args.threads {
            let writer = Arc::clone(self);
            thread::spawn(move || writer.write(at));
        }
        let writer = Arc::clone(self);
        thread::spawn(move || {
            while writer.tick().is_some() {
                thread::sleep(TICK);
            }
        });
    }

    fn write(&self, thread: u64) {
        for write in self.args.writes(thread) {
            let written = self.host.change(|host| {
                let before = persist::made(host);
                let version = write.apply(host)?;
                Ok((version, persist::made(host) > before))
            });
            let Some((version, is_change)) = self.check(written.and_then(|made| made)) else {
                return;
            };
            print(&Line::Acknowledged { thread, version, is_change });
            if self.args.pause_us > 0 {
                thread::sleep(Duration::from_micros(self.args.pause_us));
            }
        }
    }

    /// Ticks the host, and reports the version that is now on disk. The clock runs 1,000 times too
    /// fast, so that periodic work happens often.
    fn tick(&self) -> Option<()> {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let now = Duration::from_millis((now.as_secs_f64() * 1e6) as u64 % (1 << 47));
        let version =
            |host: &plasmid_core::Host| host.participant(ID).map_or(0, |own| own.max_version());
        let version = self.check(self.host.read(version))?;
        self.check(self.host.tick_at(now))?;
        print(&Line::Stored(version));
        Some(())
    }

    fn receive(&self, message: &str) {
        let Ok(message) = words::hex(message) else {
            return fail("the message is not valid hex");
        };
        if let Some(answer) = self.check(self.host.receive(&message, BUDGET)) {
            print(&Line::Answer(words::digits(&answer.message.unwrap_or_default())));
        }
    }

    /// Converts `result` to an `Option`, and reports any error that closing does not explain.
    fn check<T>(&self, result: Result<T, Error>) -> Option<T> {
        let is_closing = self.is_closing.load(Ordering::SeqCst);
        match result {
            Ok(value) => return Some(value),
            Err(Error::Closed | Error::Host(plasmid_core::Error::Store)) if is_closing => {}
            Err(error) => fail(&format!("{error:?}")),
        }
        None
    }
}

fn fail(text: &str) {
    print(&Line::Failed(text.to_owned()));
}

/// Prints and flushes a line. Exits if stdout is closed.
fn print(line: &Line) {
    let text = serde_json::to_string(line).expect("JSON") + "\n";
    let mut out = io::stdout().lock();
    if out.write_all(text.as_bytes()).and_then(|()| out.flush()).is_err() {
        std::process::exit(0);
    }
}
