//! Memory that the processes of one Linux machine share, and the socket that hands it over.
//!
//! Neither has a name in any file system. So nothing outlives the last process, and the processes
//! need only a common network namespace.

use std::io::{self, IoSlice, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd as _, AsRawFd as _, OwnedFd};

use mio::unix::SourceFd;
use mio::{Interest, Registry, Token};
use nix::sys::resource::{Resource, getrlimit};
use rustix::event::{EventfdFlags, eventfd};
use rustix::fs::{MemfdFlags, SealFlags, fcntl_add_seals, ftruncate, memfd_create};
use rustix::io::Errno;
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer,
    SendAncillaryMessage, SendFlags, SocketAddrUnix, SocketFlags, SocketType,
};

use super::fork::Registration;
pub(crate) use super::mapping::Mapping;

pub(crate) const IS_AVAILABLE: bool = true;

/// Whether the process or the system lacks descriptors, which can pass.
pub(crate) fn is_temporary(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE))
}

/// The space for the two descriptors of a [`Segment`] in a datagram.
const CONTROL_BYTES: usize = rustix::cmsg_space!(ScmRights(2));

/// The shared memory, and the *bell* that wakes all its readers.
#[derive(Debug)]
pub(crate) struct Segment {
    _closed_on_fork: [Registration; 2],
    file: OwnedFd,
    /// Nobody reads this counter. Each write is a new edge for every poll that has it.
    bell: OwnedFd,
}

impl Segment {
    pub(crate) fn create(bytes: usize) -> io::Result<Self> {
        // A larger file would get the process killed.
        if usize::try_from(getrlimit(Resource::RLIMIT_FSIZE)?.0).is_ok_and(|limit| limit < bytes) {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        let file = memfd_create("plasmid", MemfdFlags::CLOEXEC | MemfdFlags::ALLOW_SEALING)?;
        ftruncate(&file, bytes as u64)?;
        fcntl_add_seals(&file, SealFlags::SHRINK | SealFlags::GROW | SealFlags::SEAL)?;
        Ok(Segment::new(file, eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?))
    }

    fn new(file: OwnedFd, bell: OwnedFd) -> Self {
        Segment { _closed_on_fork: [&file, &bell].map(Registration::new), file, bell }
    }

    /// Maps the memory, and lets the bell make the poll of `registry` report `token`.
    pub(crate) fn enter(&self, bytes: usize, poll: &Registry, token: Token) -> io::Result<Mapping> {
        let mapping = Mapping::new(self.file.as_fd(), bytes)?;
        poll.register(&mut SourceFd(&self.bell.as_raw_fd()), token, Interest::READABLE)?;
        Ok(mapping)
    }

    /// Closing alone would leave the bell in the poll, because other processes keep it open.
    pub(crate) fn leave(&self, poll: &Registry) {
        let _ = poll.deregister(&mut SourceFd(&self.bell.as_raw_fd()));
    }

    pub(crate) fn wake_readers(&self) {
        // This fails only after 2^64 calls.
        let _ = rustix::io::write(&self.bell, &1_u64.to_ne_bytes());
    }
}

/// A Unix socket with an abstract name. Its datagrams have two numbers, and perhaps a segment.
#[derive(Debug)]
pub(crate) struct Door {
    _closed_on_fork: Registration,
    socket: OwnedFd,
}

impl Door {
    pub(crate) fn open(name: u64, poll: &Registry, token: Token) -> io::Result<Self> {
        let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
        let socket = rustix::net::socket_with(AddressFamily::UNIX, SocketType::DGRAM, flags, None)?;
        rustix::net::bind(&socket, &address(name)?)?;
        poll.register(&mut SourceFd(&socket.as_raw_fd()), token, Interest::READABLE)?;
        let door = Door { _closed_on_fork: Registration::new(&socket), socket };
        // A sandbox can refuse each of the calls.
        door.send(name, [0; 2], None)?;
        door.receive().ok_or_else(|| io::Error::other("sendmsg or recvmsg has failed"))?;
        Ok(door)
    }

    /// Sends a datagram to another door. It is lost if that one is full or gone. Fails if a sandbox
    /// stands between the two.
    pub(crate) fn send(
        &self,
        to: u64,
        numbers: [u64; 2],
        segment: Option<&Segment>,
    ) -> io::Result<()> {
        let descriptors = segment.map(|it| [it.file.as_fd(), it.bell.as_fd()]);
        let mut space = [MaybeUninit::uninit(); CONTROL_BYTES];
        let mut control = SendAncillaryBuffer::new(&mut space);
        if let Some(descriptors) = &descriptors {
            control.push(SendAncillaryMessage::ScmRights(descriptors));
        }
        let bytes = numbers.map(u64::to_be_bytes);
        let parts = [IoSlice::new(bytes.as_flattened())];
        let result = address(to).and_then(|to| {
            rustix::net::sendmsg_addr(&self.socket, &to, &parts, &mut control, SendFlags::NOSIGNAL)
        });
        match result {
            Err(error @ (Errno::PERM | Errno::ACCESS)) => Err(error.into()),
            _ => Ok(()),
        }
    }

    /// Returns the next datagram. Any process of the machine can have sent it.
    pub(crate) fn receive(&self) -> Option<([u64; 2], Option<Segment>)> {
        let (mut bytes, mut space) = ([[0; 8]; 2], [MaybeUninit::uninit(); CONTROL_BYTES]);
        let mut control = RecvAncillaryBuffer::new(&mut space);
        let parts = &mut [IoSliceMut::new(bytes.as_flattened_mut())];
        rustix::net::recvmsg(&self.socket, parts, &mut control, RecvFlags::CMSG_CLOEXEC).ok()?;
        let segment = control.drain().find_map(|message| match message {
            RecvAncillaryMessage::ScmRights(mut all) => {
                Some(Segment::new(all.next()?, all.next()?))
            }
            _ => None,
        });
        Some((bytes.map(u64::from_be_bytes), segment))
    }
}

fn address(name: u64) -> rustix::io::Result<SocketAddrUnix> {
    SocketAddrUnix::new_abstract_name(format!("plasmid-{name:016x}").as_bytes())
}
