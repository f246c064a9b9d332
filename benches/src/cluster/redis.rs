//! Redis: its server, and a client that subscribes to a channel.

use std::error::Error;
use std::io::{BufRead as _, BufReader, Write as _, stdin};
use std::net::TcpStream;
use std::process::{self, Command, Stdio};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use super::clock;

/// The default port of Redis.
const PORT: u16 = 6379;
/// The maximum time to wait for the server to listen.
const START_TIMEOUT: Duration = Duration::from_secs(10);

/// Starts the server. It dies with this process, because their PID namespace ends.
pub(crate) fn start_server() -> Result<(), Box<dyn Error>> {
    let mut command = Command::new("redis-server");
    command.args(["--port", &PORT.to_string(), "--bind", "127.0.0.1", "--save", ""]);
    command.stdout(Stdio::null()).spawn().map_err(|error| format!("redis-server: {error}"))?;
    let deadline = Instant::now() + START_TIMEOUT;
    while connect().is_err() && Instant::now() < deadline {
        sleep(Duration::from_millis(10));
    }
    Ok(())
}

fn connect() -> Result<TcpStream, Box<dyn Error>> {
    let stream = TcpStream::connect(("127.0.0.1", PORT))?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Runs a client that prints a line for each message on the channel. Each line on stdin makes the
/// client publish the current time.
pub(crate) fn run(id: &str) -> Result<(), Box<dyn Error>> {
    // A connection that has subscribed cannot publish.
    let (mut reader, mut writer) = (connect()?, connect()?);
    let name = id.to_owned();
    thread::spawn(move || {
        for _ in stdin().lines() {
            if write!(writer, "PUBLISH news {name}:{}\r\n", clock::now()).is_err() {
                break;
            }
        }
        process::exit(0);
    });
    reader.write_all(b"SUBSCRIBE news\r\n")?;
    // Minimal RESP parsing: the line `:1` ends the reply to SUBSCRIBE, and a line `<id>:<time>` is
    // a payload. All other lines, such as array and string lengths, are skipped.
    let lines = BufReader::new(reader).lines();
    for line in lines {
        let line = line?;
        if line == ":1" {
            println!("EventMemberJoin: {id}");
        } else if let Some((writer, time)) = line.split_once(':').filter(|(id, _)| !id.is_empty()) {
            println!("EventMemberUpdate: {writer} {}", clock::age(time.as_bytes()));
        }
    }
    Ok(())
}
