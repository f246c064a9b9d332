//! Memory that the processes of one Linux machine share, and the socket that hands it over.
//!
//! Neither has a name in any file system. So nothing outlives the last process, and the processes
//! need only a common network namespace.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd as _, AsRawFd as _, OwnedFd};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

use mio::unix::SourceFd;
use mio::{Interest, Registry, Token};
use nix::sys::resource::{Resource, getrlimit};
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::event::{EventfdFlags, PollFd, PollFlags, Timespec, eventfd, poll};
use rustix::fs::{MemfdFlags, SealFlags, fcntl_add_seals, ftruncate, memfd_create};
use rustix::io::Errno;
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, ReturnFlags,
    SendAncillaryBuffer, SendAncillaryMessage, SendFlags, SocketAddrUnix, SocketFlags, SocketType,
};

pub(crate) use super::mapping::Mapping;
use super::mapping::failed;
use super::pipe::Pipe;
use crate::sys::owned::Owned;
use crate::sys::wakeup::{Bell, Sleep};

pub(crate) const IS_AVAILABLE: bool = true;

/// The space for the four descriptors of a [`Segment`] in a datagram.
const CONTROL_BYTES: usize = rustix::cmsg_space!(ScmRights(4));

/// The shared memory, and two eventfds: the *bell* wakes waiting readers, and the *alarm* wakes the
/// threads of all nodes.
#[derive(Debug)]
pub(crate) struct Segment {
    file: Owned<OwnedFd>,
    /// Nobody reads the two eventfds. They are polled edge-triggered, so each write is a new event.
    bell: Owned<OwnedFd>,
    alarm: Owned<OwnedFd>,
    /// A socket bound to the segment's name, so `create` finds the name taken while it is in use.
    claim: Owned<OwnedFd>,
    /// The poll in which a reader of this process waits for the bell, once one has done so.
    readers: OnceLock<Option<Owned<OwnedFd>>>,
    /// The last failure of any thread to signal or await the bell or the alarm.
    failure: Mutex<Option<io::Error>>,
}

impl Segment {
    /// Returns `None` while the machine has a segment with this name.
    pub(crate) fn create(bytes: usize, name: u64) -> io::Result<Option<Self>> {
        // This socket only reserves the name. It never listens, so nobody can send to it.
        let flags = SocketFlags::CLOEXEC;
        let claim = rustix::net::socket_with(AddressFamily::UNIX, SocketType::STREAM, flags, None)
            .map_err(failed("socket"))?;
        match rustix::net::bind(&claim, &address(name)?) {
            Err(Errno::ADDRINUSE) => return Ok(None),
            result => result.map_err(failed("bind"))?,
        }
        // Check the file size limit first, because exceeding it kills the process with `SIGXFSZ`.
        if usize::try_from(getrlimit(Resource::RLIMIT_FSIZE)?.0).is_ok_and(|limit| limit < bytes) {
            return Err(failed("ftruncate")(Errno::FBIG));
        }
        let file = memfd_create("plasmid", MemfdFlags::CLOEXEC | MemfdFlags::ALLOW_SEALING)
            .map_err(failed("memfd_create"))?;
        ftruncate(&file, bytes as u64).map_err(failed("ftruncate"))?;
        fcntl_add_seals(&file, SealFlags::SHRINK | SealFlags::GROW | SealFlags::SEAL)
            .map_err(failed("fcntl"))?;
        let counter = || {
            eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK).map_err(failed("eventfd2"))
        };
        Ok(Some(Segment::new([file, counter()?, counter()?, claim])))
    }

    fn new(descriptors: [OwnedFd; 4]) -> Self {
        let [file, bell, alarm, claim] = descriptors.map(Owned::closed_on_fork);
        Segment { file, bell, alarm, claim, readers: OnceLock::new(), failure: Mutex::default() }
    }

    pub(crate) fn take_failure(&self) -> Option<io::Error> {
        self.failure.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    /// Keeps an error for [`take_failure`](Segment::take_failure).
    fn check<T>(&self, call: &'static str, result: rustix::io::Result<T>) -> Option<T> {
        let keep = |it| *self.failure.lock().unwrap_or_else(PoisonError::into_inner) = Some(it);
        result.map_err(failed(call)).map_err(keep).ok()
    }

    /// Maps the memory, and lets the alarm make `poll` report `token`.
    pub(crate) fn enter(&self, bytes: usize, poll: &Registry, token: Token) -> io::Result<Mapping> {
        let mapping = Mapping::new(self.file.as_fd(), bytes)?;
        poll.register(&mut SourceFd(&self.alarm.as_raw_fd()), token, Interest::READABLE)?;
        Ok(mapping)
    }

    /// Registers the bell with `poll` under `token`, or deregisters it for `None`.
    pub(crate) fn listen(&self, poll: &Registry, token: Option<Token>) -> io::Result<()> {
        let bell = &mut SourceFd(&self.bell.as_raw_fd());
        match token {
            Some(token) => poll.register(bell, token, Interest::READABLE),
            None => poll.deregister(bell),
        }
    }

    /// Removes the alarm from `poll`. Closing it would not, because other processes keep it open.
    pub(crate) fn leave(&self, poll: &Registry) -> io::Result<()> {
        poll.deregister(&mut SourceFd(&self.alarm.as_raw_fd()))
    }

    pub(crate) fn ring(&self, bell: Bell) {
        let counter = if bell == Bell::Alarm { &self.alarm } else { &self.bell };
        self.check("write", rustix::io::write(counter.as_fd(), &1_u64.to_ne_bytes()));
    }

    /// Forgets the earlier rings of the bell, and asks `has_news`. If that says no, blocks until
    /// the bell rings, `pipe` is readable, or `timeout` passes. Returns `None` after an error.
    pub(crate) fn sleep(
        &self,
        pipe: &Pipe,
        timeout: Option<Duration>,
        has_news: impl FnOnce() -> bool,
    ) -> Option<Sleep> {
        let readers =
            self.readers.get_or_init(|| self.check("epoll", self.new_poll())).as_deref()?;
        let events = &mut [MaybeUninit::uninit()];
        let no_time = Timespec::default();
        self.check("epoll_pwait", epoll::wait(readers, events, Some(&no_time)))?;
        if has_news() {
            return Some(Sleep::Rung);
        }
        // Block in `poll`: `epoll_wait` fails with `EINTR` after `SIGCONT`, as if a handler had
        // run.
        let pipe = pipe.descriptor();
        let mut all = [PollFd::new(&pipe, PollFlags::IN), PollFd::new(readers, PollFlags::IN)];
        let timeout = timeout.and_then(|time| Timespec::try_from(time).ok());
        Some(match (poll(&mut all, timeout.as_ref()), all.map(|one| !one.revents().is_empty())) {
            (Err(Errno::INTR), _) => Sleep::Interrupted,
            (Err(error), _) => return self.check("ppoll", Err(error)),
            (_, [false, true]) => Sleep::Rung,
            _ => Sleep::Over,
        })
    }

    fn new_poll(&self) -> rustix::io::Result<Owned<OwnedFd>> {
        let poll = epoll::create(CreateFlags::CLOEXEC)?;
        epoll::add(&poll, &*self.bell, EventData::new_u64(0), EventFlags::IN | EventFlags::ET)?;
        Ok(Owned::closed_on_fork(poll))
    }
}

/// Two numbers, and the segment if one was sent. An `Err` means that its descriptors were lost.
type Datagram = ([u64; 2], Option<io::Result<Segment>>);

/// A Unix socket with an abstract name. Its datagrams have two numbers, and perhaps a segment.
#[derive(Debug)]
pub(crate) struct Door {
    socket: Owned<OwnedFd>,
}

impl Door {
    pub(crate) fn open(name: u64, poll: &Registry, token: Token) -> io::Result<Self> {
        let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
        let socket = rustix::net::socket_with(AddressFamily::UNIX, SocketType::DGRAM, flags, None)
            .map_err(failed("socket"))?;
        rustix::net::bind(&socket, &address(name)?).map_err(failed("bind"))?;
        poll.register(&mut SourceFd(&socket.as_raw_fd()), token, Interest::READABLE)?;
        let door = Door { socket: Owned::closed_on_fork(socket) };
        // Send a test datagram to this socket itself, because a sandbox can forbid either call.
        door.send(name, [0; 2], None)?;
        door.receive()?.ok_or_else(|| io::Error::other("sendmsg or recvmsg has failed"))?;
        Ok(door)
    }

    /// Sends a datagram to another door. This also fails if that one is full or gone.
    pub(crate) fn send(
        &self,
        to: u64,
        numbers: [u64; 2],
        segment: Option<&Segment>,
    ) -> io::Result<()> {
        let descriptors =
            segment.map(|it| [&it.file, &it.bell, &it.alarm, &it.claim].map(|it| it.as_fd()));
        let mut space = [MaybeUninit::uninit(); CONTROL_BYTES];
        let mut control = SendAncillaryBuffer::new(&mut space);
        if let Some(descriptors) = &descriptors {
            control.push(SendAncillaryMessage::ScmRights(descriptors));
        }
        let bytes = numbers.map(u64::to_be_bytes);
        let parts = [IoSlice::new(bytes.as_flattened())];
        let result = address(to).and_then(|to| {
            rustix::net::sendmsg_addr(&*self.socket, &to, &parts, &mut control, SendFlags::NOSIGNAL)
        });
        result.map(drop).map_err(failed("sendmsg"))
    }

    /// Returns the next datagram. Any process of the machine can have sent it.
    pub(crate) fn receive(&self) -> io::Result<Option<Datagram>> {
        let mut bytes = [[0; 8]; 2];
        let mut space = [MaybeUninit::uninit(); CONTROL_BYTES];
        let mut control = RecvAncillaryBuffer::new(&mut space);
        let parts = &mut [IoSliceMut::new(bytes.as_flattened_mut())];
        let flags =
            match rustix::net::recvmsg(&*self.socket, parts, &mut control, RecvFlags::CMSG_CLOEXEC)
            {
                Err(Errno::AGAIN) => return Ok(None),
                result => result.map_err(failed("recvmsg"))?.flags,
            };
        let segment = control.drain().find_map(|message| match message {
            RecvAncillaryMessage::ScmRights(mut all) => {
                Some(Segment::new([all.next()?, all.next()?, all.next()?, all.next()?]))
            }
            _ => None,
        });
        let numbers = bytes.map(u64::from_be_bytes);
        if flags.contains(ReturnFlags::CTRUNC) {
            let text = "recvmsg has dropped descriptors: too many files are open, or a sandbox \
                        forbids them";
            let error = io::Error::new(io::ErrorKind::QuotaExceeded, text);
            return Ok(Some((numbers, Some(Err(error)))));
        }
        Ok(Some((numbers, segment.map(Ok))))
    }
}

fn address(name: u64) -> rustix::io::Result<SocketAddrUnix> {
    SocketAddrUnix::new_abstract_name(format!("plasmid-{name:016x}").as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A process with too many open files gets the same flag as one that is sent too many.
    #[test]
    fn dropped_descriptors_are_an_error() -> io::Result<()> {
        let poll = mio::Poll::new()?;
        let name = getrandom::u64()?;
        let door = Door::open(name, poll.registry(), Token(0))?;
        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(32))];
        let descriptors = [door.socket.as_fd(); 32];
        let mut control = SendAncillaryBuffer::new(&mut space);
        control.push(SendAncillaryMessage::ScmRights(&descriptors));
        let to = address(name)?;
        let parts = [IoSlice::new(&[0; 16])];
        rustix::net::sendmsg_addr(&*door.socket, &to, &parts, &mut control, SendFlags::empty())?;
        assert!(matches!(door.receive()?, Some((_, Some(Err(_))))));
        Ok(())
    }
}
