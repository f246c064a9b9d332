//! Runs the programs in examples/embed, which load the library into other runtimes.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use plasmid::{Node, Status};

use crate::running::{Member, wait_until};
use crate::toolchain::{error_of, prefix, repository, run, scratch};

/// Where Debian's package libjna-java puts JNA.
const JNA: &str = "/usr/share/java/jna.jar";

/// The name that an example publishes, and the command that runs it.
type Example = (&'static str, Vec<String>);

fn example(file: &str) -> PathBuf {
    repository().join("examples/embed").join(file)
}

fn words(words: &[&str], last: &Path) -> Vec<String> {
    words.iter().map(|&word| word.to_owned()).chain([last.display().to_string()]).collect()
}

fn java() -> Example {
    assert!(Path::new(JNA).exists(), "{JNA} is missing: install libjna-java");
    let classes = scratch("classes");
    // The options after `-J` make the compiler start faster.
    run(Command::new("javac")
        .args(["-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-Xlint:all", "-Werror"])
        .args(["-cp", JNA, "-d"])
        .args([&classes, &example("Member.java")]));
    let path = format!("{JNA}:{}", classes.display());
    ("Java", words(&["java", "-XX:TieredStopAtLevel=1", "-cp", &path], Path::new("Member")))
}

fn ruby() -> Example {
    let warnings = run(Command::new("ruby").arg("-wc").arg(example("member.rb"))).stderr;
    assert_eq!(String::from_utf8_lossy(&warnings), "");
    let collecting = "Thread.new { loop { GC.start; sleep 0.02 } }; load ARGV.shift";
    ("Ruby", words(&["ruby", "-e", collecting], &example("member.rb")))
}

fn lua() -> Example {
    run(Command::new("luacheck")
        .args(["--std", "luajit", "--max-line-length", "100"])
        .args([example("member.lua"), repository().join("tests/c/cdef.lua")]));
    // This collects all garbage before each line of the program.
    let collecting = "debug.sethook(function() collectgarbage() end, 'l')";
    ("Lua", words(&["luajit", "-e", collecting], &example("member.lua")))
}

/// A directory that lacks the link `libplasmid.so`, as a server without the headers does.
fn run_time_files() -> &'static Path {
    static DIRECTORY: OnceLock<PathBuf> = OnceLock::new();
    DIRECTORY.get_or_init(|| {
        let (directory, name) = (scratch("lib"), "libplasmid.so.0.1");
        symlink(prefix().join("lib").join(name), directory.join(name)).expect("a link");
        directory
    })
}

fn command(words: &[String], cluster: &str) -> Command {
    let mut command = Command::new(&words[0]);
    command.args(&words[1..]).arg(cluster).env("LD_LIBRARY_PATH", run_time_files());
    command
}

#[test]
#[ignore = "needs Java with JNA, Ruby with ffi, LuaJIT and luacheck"]
fn java_ruby_and_lua_form_one_cluster() {
    let examples = [java(), lua(), ruby()];
    for (language, words) in &examples {
        let error = error_of(&mut command(words, ""));
        assert!(error.contains("a node needs the name of its cluster"), "{language}: {error}");
    }

    let cluster = format!("embed-{}", std::process::id());
    let node = Node::builder(&*cluster).start().expect("a node");
    let start = |(language, words): &Example| {
        Member::start(command(words, &cluster).env("PLASMID_ID", language))
    };
    let members: Vec<Member> = examples.iter().map(start).collect();
    let writes: Vec<String> = examples
        .iter()
        .map(|(language, _)| format!("{language}: language is {language}"))
        .collect();
    for member in &members {
        assert_eq!(member.lines(writes.len()), writes);
    }

    // A second process of each example is stopped with Ctrl-C.
    for (language, words) in &examples {
        let id = format!("{language}-2");
        // Ruby and Lua print a backtrace.
        let mut command = command(words, &cluster);
        let mut member = Member::start(command.env("PLASMID_ID", &id).stderr(Stdio::null()));
        member.lines(1);
        wait_until(&node, &id, Status::Present);
        member.signal(libc::SIGINT);
        member.wait();
        wait_until(&node, &id, Status::Left);
    }

    node.host().shared().set("stop", "now").expect("a write");
    for (mut member, (language, _)) in members.into_iter().zip(&examples) {
        assert!(member.wait().success(), "{language}");
        wait_until(&node, language, Status::Left);
    }
}

#[test]
#[ignore = "needs the SDK of .NET 10"]
fn dotnet_delivers_a_write() {
    let (home, cluster) = (scratch("home"), format!("dotnet-{}", std::process::id()));
    fs::copy(example("Flag.cs"), home.join("Flag.cs")).expect("the example");
    // Without sources of packages, telemetry and updates, the SDK uses no network.
    let no_sources = "<configuration><packageSources><clear/></packageSources></configuration>";
    fs::write(home.join("nuget.config"), no_sources).expect("a file");
    let node = Node::builder(&*cluster).start().expect("a node");
    run(Command::new("dotnet")
        .args(["run", "Flag.cs", "--disable-build-servers", "--", "on"])
        .current_dir(&home)
        .envs([("HOME", &home), ("XDG_DATA_HOME", &home)])
        .env("DOTNET_CLI_TELEMETRY_OPTOUT", "true")
        .env("DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE", "true")
        .env("DOTNET_GENERATE_ASPNET_CERTIFICATE", "false")
        .env("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", "true")
        .env("LD_LIBRARY_PATH", run_time_files())
        .env("PLASMID_CLUSTER", cluster));
    assert_eq!(node.host().shared().get("sale"), Ok(Some(b"on".into())));
}
