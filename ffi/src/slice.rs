//! `plasmid_slice`: a pointer and a length, for byte strings in C structs.

use std::ffi::c_char;
use std::ptr;

use crate::boundary::Input;
use crate::status::Outcome;

/// A borrowed byte string. It is not NUL-terminated, so print it with
/// `printf("%.*s", (int)slice.len, slice.data)`.
///
/// In another language, copy exactly `len` bytes from `data`. Some generators of bindings take
/// `data` for a C string. That string ends at a zero byte, so it is too short, or is read from
/// beyond the slice. Avoid that conversion:
/// - PHP: `FFI::string($slice->data, $slice->len)`, without storing `$slice->data` first.
/// - LuaJIT: `ffi.string(slice.data, slice.len)`.
/// - cffi: `ffi.unpack(slice.data, slice.len)`.
/// - ctypesgen: `ctypes.string_at(slice.data.raw, slice.len)`.
/// - SWIG: `cdata` of `data` as a `void *`, as docs/reference/process.md shows.
///
/// The library owns the bytes of every slice that it returns. Do not modify or free them.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct plasmid_slice {
    /// A pointer to the first byte. In results, NULL means "absent", which differs from "empty".
    pub data: *const c_char,
    /// The number of bytes.
    pub len: usize,
}

impl plasmid_slice {
    /// The slice for an absent value.
    pub(crate) const NONE: Self = plasmid_slice { data: ptr::null(), len: 0 };

    /// Returns a slice that points to `bytes`. The caller must keep the bytes alive and unchanged
    /// for as long as the header promises that the slice is valid.
    pub(crate) fn lend(bytes: Option<&[u8]>) -> Self {
        bytes.map_or(Self::NONE, |bytes| plasmid_slice {
            data: bytes.as_ptr().cast(),
            len: bytes.len(),
        })
    }

    /// Converts a slice from C into an [`Input`].
    ///
    /// # Safety
    ///
    /// The slice must meet the requirements of [`Input::new`].
    pub(crate) unsafe fn input<'a>(self, name: &'static str) -> Input<'a> {
        // SAFETY: the caller guarantees that the slice is valid.
        unsafe { Input::new(name, self.data.cast(), self.len) }
    }

    /// Converts a C array of slices into [`Input`]s.
    ///
    /// # Safety
    ///
    /// `slices` must be NULL, or valid for reads of `count` slices. Each slice must meet the
    /// requirements of [`Input::new`].
    pub(crate) unsafe fn inputs<'a>(
        name: &'static str,
        slices: *const Self,
        count: usize,
    ) -> Outcome<Vec<Input<'a>>> {
        let len = count.saturating_mul(size_of::<Self>());
        // SAFETY: the caller guarantees that `slices` is NULL or points to `count` slices.
        let bytes = unsafe { Input::new(name, slices.cast(), len) }.bytes()?;
        let slices = bytes.chunks_exact(size_of::<Self>());
        Ok(slices
            .map(|slice| {
                // SAFETY: the caller guarantees that each chunk is a valid `plasmid_slice`. Some
                // languages pass arrays that are not aligned.
                unsafe { slice.as_ptr().cast::<Self>().read_unaligned().input(name) }
            })
            .collect())
    }
}
