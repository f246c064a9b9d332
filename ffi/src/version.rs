//! The version of the library and of its ABI.

use std::ffi::{CStr, c_char};

/// The major version of this header.
pub const PLASMID_VERSION_MAJOR: u32 = 0;

/// The minor version of this header.
pub const PLASMID_VERSION_MINOR: u32 = 2;

/// The patch version of this header.
pub const PLASMID_VERSION_PATCH: u32 = 0;

/// The version of this header as one number, for comparisons: 0x010203 is 1.2.3.
pub const PLASMID_VERSION_NUMBER: u32 = 0x000200;

/// The ABI version of this header. It increases whenever the SONAME changes. If you load the
/// library at run time, compare this with `plasmid_abi_version()`.
pub const PLASMID_ABI_VERSION: u32 = 1;

// cbindgen needs literals above. These assertions fail the build if the literals do not match the
// version in Cargo.toml.
const _: () = {
    assert!(PLASMID_VERSION_MAJOR == number(env!("CARGO_PKG_VERSION_MAJOR")));
    assert!(PLASMID_VERSION_MINOR == number(env!("CARGO_PKG_VERSION_MINOR")));
    assert!(PLASMID_VERSION_PATCH == number(env!("CARGO_PKG_VERSION_PATCH")));
    let composed = (PLASMID_VERSION_MAJOR << 16) | (PLASMID_VERSION_MINOR << 8);
    assert!(PLASMID_VERSION_NUMBER == composed | PLASMID_VERSION_PATCH);
};

const fn number(digits: &str) -> u32 {
    match u32::from_str_radix(digits, 10) {
        Ok(number) => number,
        Err(_) => panic!("a version component is not a number"),
    }
}

const VERSION: &CStr =
    match CStr::from_bytes_with_nul(concat!(env!("CARGO_PKG_VERSION"), "\0").as_bytes()) {
        Ok(text) => text,
        Err(_) => panic!("the version contains a NUL byte"),
    };

/// Return the version of the linked library, such as `"0.2.0"`. The string is static and
/// NUL-terminated.
#[unsafe(no_mangle)]
pub extern "C" fn plasmid_version() -> *const c_char {
    VERSION.as_ptr()
}

/// Return the ABI version of the linked library. It should equal `PLASMID_ABI_VERSION`, the version
/// that the program was compiled against.
#[unsafe(no_mangle)]
pub extern "C" fn plasmid_abi_version() -> u32 {
    PLASMID_ABI_VERSION
}
