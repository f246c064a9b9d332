//! Converts pointer arguments from C into safe Rust values.
//!
//! The library relies on one contract that it cannot check: *every pointer is either NULL or valid
//! for its type and length until the call returns, and every handle was created by this library and
//! has not been freed.* Each `unsafe` constructor here and in `handle` relies on part of this
//! contract. Safe code checks everything else, such as NULL pointers and impossible lengths.

use std::ffi::{OsStr, c_void};
use std::marker::PhantomData;
use std::ptr::{self, NonNull};
use std::slice;

use crate::status::{Failure, Outcome, PLASMID_BUFFER_TOO_SHORT};
use crate::sys;

/// Replaces the pointer arguments of an exported function by safe values with the same names. For
/// example, `from_c!(Ref(host), Input(key, key_len))` makes `host` a `Ref`, and `key` an [`Input`].
///
/// # Safety
///
/// The arguments must be those that the C program has passed, so that the contract above holds.
macro_rules! from_c {
    ($($kind:ident($name:ident $(, $more:ident)*)),+) => {
        // SAFETY: the C program passes valid pointers, as the header requires.
        $(let $name = unsafe { from_c!(@$kind $name $($more)*) };)+
    };
    (@Ref $handle:ident) => { Ref::new($handle) };
    (@Input $start:ident $len:ident) => { Input::new(stringify!($start), $start, $len) };
    (@Out $place:ident) => { Out::new(stringify!($place), $place) };
    (@Buffer $out:ident $capacity:ident $len:ident) => { Buffer::new($out, $capacity, $len) };
}
pub(crate) use from_c;

/// An input argument: bytes borrowed from the C program for the duration of one call.
pub(crate) struct Input<'a> {
    name: &'static str,
    start: *const u8,
    len: usize,
    lent: PhantomData<&'a [u8]>,
}

impl<'a> Input<'a> {
    /// # Safety
    ///
    /// `start` must be NULL, or valid for reads of `len` bytes during `'a`. The bytes must not be
    /// modified while the slice from [`bytes`](Input::bytes) is in use.
    pub(crate) unsafe fn new(name: &'static str, start: *const c_void, len: usize) -> Self {
        Input { name, start: start.cast(), len, lent: PhantomData }
    }

    /// Validates the pointer and the length, and returns the bytes. `(NULL, 0)` is the empty slice.
    pub(crate) fn bytes(&self) -> Outcome<&'a [u8]> {
        check_extent(self.name, self.start, self.len)?;
        if self.len == 0 {
            return Ok(&[]);
        }
        // SAFETY: `start` is not NULL, `len` is at most `isize::MAX`, and the caller of `new`
        // guarantees the rest.
        Ok(unsafe { slice::from_raw_parts(self.start, self.len) })
    }

    /// Returns the bytes as a string of the operating system. Only Unix allows invalid UTF-8.
    pub(crate) fn os_str(&self) -> Outcome<&'a OsStr> {
        let text = sys::os_str(self.bytes()?);
        text.ok_or_else(|| Failure::invalid(format!("the {} is not UTF-8", self.name)))
    }
}

/// An output parameter for one value. It may be NULL.
#[derive(Clone, Copy)]
pub(crate) struct Out<T> {
    name: &'static str,
    place: *mut T,
}

impl<T> Out<T> {
    /// # Safety
    ///
    /// `place` must be NULL, or valid for a write of a `T` during the call.
    pub(crate) unsafe fn new(name: &'static str, place: *mut T) -> Self {
        Out { name, place }
    }

    /// Checks that the pointer is not NULL.
    pub(crate) fn required(self) -> Outcome<RequiredOut<T>> {
        NonNull::new(self.place).map(RequiredOut).ok_or_else(|| null(self.name))
    }

    /// Writes `value`, unless the pointer is NULL.
    pub(crate) fn put_if_wanted(self, value: T) {
        if let Some(place) = NonNull::new(self.place) {
            RequiredOut(place).put(value);
        }
    }
}

/// An [`Out`] that is known not to be NULL. Functions validate all outputs before they change any
/// state, so a call with an invalid output has no effect.
pub(crate) struct RequiredOut<T>(NonNull<T>);

impl<T> RequiredOut<T> {
    pub(crate) fn put(self, value: T) {
        // SAFETY: the caller of `Out::new` guarantees that a `T` can be written here. Some
        // languages pass pointers that are not aligned.
        unsafe { self.0.as_ptr().write_unaligned(value) };
    }
}

/// An output buffer of the C program: the arguments `out`, `out_cap` and `out_len`.
pub(crate) struct Buffer {
    start: *mut u8,
    capacity: usize,
    len: Out<usize>,
}

impl Buffer {
    /// # Safety
    ///
    /// `out` must be NULL, or valid for writes of `capacity` bytes during the call. `out_len` must
    /// meet the requirements of [`Out::new`].
    pub(crate) unsafe fn new(out: *mut c_void, capacity: usize, out_len: *mut usize) -> Self {
        // SAFETY: the caller guarantees that `out_len` is NULL or valid.
        let len = unsafe { Out::new("out_len", out_len) };
        Buffer { start: out.cast(), capacity, len }
    }

    /// Validates the pointers and the capacity. `(NULL, 0)` is a valid, empty buffer.
    pub(crate) fn check(self) -> Outcome<CheckedBuffer> {
        self.check_as("out", "out_len")
    }

    /// Like [`check`](Buffer::check), for arguments with other names.
    #[inline]
    pub(crate) fn check_as(self, name: &str, len_name: &'static str) -> Outcome<CheckedBuffer> {
        check_extent(name, self.start, self.capacity)?;
        let len = Out { name: len_name, ..self.len }.required()?;
        Ok(CheckedBuffer { start: self.start, capacity: self.capacity, len })
    }
}

/// A [`Buffer`] whose pointers and capacity have been validated.
pub(crate) struct CheckedBuffer {
    start: *mut u8,
    pub(crate) capacity: usize,
    len: RequiredOut<usize>,
}

impl CheckedBuffer {
    /// Copies `bytes` to the buffer. Fails without copying if they do not all fit.
    pub(crate) fn put(self, bytes: &[u8]) -> Outcome {
        if bytes.len() > self.capacity {
            return Err(self.too_short(bytes.len()));
        }
        if !bytes.is_empty() {
            // SAFETY: the caller of `Buffer::new` guarantees `capacity` writable bytes. They do not
            // overlap `bytes`, which belong to the library.
            unsafe { ptr::copy_nonoverlapping(bytes.as_ptr(), self.start, bytes.len()) };
        }
        self.len.put(bytes.len());
        Ok(())
    }

    /// Copies `bytes` to the buffer, truncated to its capacity.
    pub(crate) fn put_start(self, bytes: &[u8]) -> Outcome {
        let len = bytes.len().min(self.capacity);
        self.put(&bytes[..len])
    }

    /// Writes the required capacity to `*out_len`, and returns `PLASMID_BUFFER_TOO_SHORT`.
    pub(crate) fn too_short(self, needed: usize) -> Failure {
        let text = format!("the buffer has {} bytes, but needs {needed}", self.capacity);
        self.len.put(needed);
        Failure::new(PLASMID_BUFFER_TOO_SHORT, text)
    }
}

#[cold]
#[inline(never)]
fn null(name: &str) -> Failure {
    Failure::invalid(format!("{name} is NULL"))
}

/// Fails if `len` exceeds `isize::MAX`, or if `start` is NULL and `len` is not 0.
fn check_extent(name: &str, start: *const u8, len: usize) -> Outcome {
    let is_valid = isize::try_from(len).is_ok() && (!start.is_null() || len == 0);
    if is_valid { Ok(()) } else { Err(invalid_extent(name, len)) }
}

/// Returns the error of [`check_extent`]. As a separate function, it keeps the check small enough
/// to be inlined.
#[cold]
#[inline(never)]
fn invalid_extent(name: &str, len: usize) -> Failure {
    Failure::invalid(if isize::try_from(len).is_err() {
        format!("{name} is longer than any object can be: {len}; for a string, use PLASMID_TEXT")
    } else {
        format!("{name} is NULL, but its length is {len}")
    })
}
