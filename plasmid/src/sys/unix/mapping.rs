//! Maps a file in memory that other processes write too.

#![expect(unsafe_code, reason = "no safe interface maps memory")]

use std::ops::Deref;
use std::os::fd::BorrowedFd;
use std::sync::atomic::AtomicU64;
use std::{io, ptr, slice};

use rustix::fs::{SealFlags, fcntl_get_seals, fstat};
use rustix::io::Errno;
use rustix::mm::{MapFlags, ProtFlags, mmap, munmap};

/// Adds the name of a system call to its error. Temporary shortages become `QuotaExceeded`.
pub(super) fn failed(call: &'static str) -> impl Fn(Errno) -> io::Error {
    move |errno| {
        let kind = match errno {
            Errno::MFILE | Errno::NFILE | Errno::TOOMANYREFS | Errno::NOBUFS | Errno::NOMEM => {
                io::ErrorKind::QuotaExceeded
            }
            _ => errno.kind(),
        };
        io::Error::new(kind, format!("{call} has failed: {errno}"))
    }
}

#[derive(Debug)]
pub(crate) struct Mapping {
    start: *mut AtomicU64,
    bytes: usize,
}

// SAFETY: The mapping belongs to the process, not to a thread, and holds only atomics.
unsafe impl Send for Mapping {}
// SAFETY: The mapping holds only atomics, which threads can share.
unsafe impl Sync for Mapping {}

impl Mapping {
    /// Fails unless the file has this size and cannot shrink. An access beyond its end is fatal.
    pub(super) fn new(file: BorrowedFd<'_>, bytes: usize) -> io::Result<Self> {
        let is_sealed = fcntl_get_seals(file).map_err(failed("fcntl"))?.contains(SealFlags::SHRINK);
        if !is_sealed || usize::try_from(fstat(file)?.st_size) != Ok(bytes) {
            return Err(io::Error::other("the memory can shrink, or has another size"));
        }
        let access = ProtFlags::READ | ProtFlags::WRITE;
        let flags = MapFlags::SHARED | MapFlags::POPULATE;
        // SAFETY: The kernel chooses a free address, so the mapping replaces nothing.
        let start = unsafe { mmap(ptr::null_mut(), bytes, access, flags, file, 0) }
            .map_err(failed("mmap"))?;
        Ok(Mapping { start: start.cast(), bytes })
    }
}

impl Deref for Mapping {
    type Target = [AtomicU64];

    #[inline]
    fn deref(&self) -> &[AtomicU64] {
        // SAFETY: The pages are aligned and writable, and stay mapped until `drop`.
        // `SealFlags::SHRINK` rules out truncation. An atomic can have any bits, and others may
        // change it at any time.
        unsafe { slice::from_raw_parts(self.start, self.bytes / size_of::<AtomicU64>()) }
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        // SAFETY: This is the range that `new` has mapped, and no reference to it outlives `self`.
        let _ = unsafe { munmap(self.start.cast(), self.bytes) };
    }
}

#[cfg(test)]
mod tests {
    use std::os::fd::AsFd as _;

    use rustix::fs::{MemfdFlags, fcntl_add_seals, ftruncate, memfd_create};

    use super::*;

    #[test]
    fn only_a_file_that_cannot_be_too_short_is_mapped() -> io::Result<()> {
        let file = memfd_create("test", MemfdFlags::ALLOW_SEALING)?;
        ftruncate(&file, 4096)?;
        assert!(Mapping::new(file.as_fd(), 4096).is_err());
        fcntl_add_seals(&file, SealFlags::SHRINK)?;
        assert!(Mapping::new(file.as_fd(), 8192).is_err());
        assert_eq!(Mapping::new(file.as_fd(), 4096)?.len(), 512);
        Ok(())
    }
}
