//! Conversions between JavaScript values and Rust values.

#![allow(unsafe_code, reason = "napi-rs requires it for conversions")]

use std::ops::Deref;

use napi::bindgen_prelude::{
    BigInt, BufferSlice, Env, FromNapiValue, Result, ToNapiValue, TypeName, ValueType, sys,
};

use crate::sys::IS_WASM;

/// The number of bytes that [`Bytes`] can store without a heap allocation.
const INLINE_CAPACITY: usize = 48;

/// The maximum length of a [`Raw`] that is passed as a Latin-1 string. Up to this length,
/// `Buffer.from` in JavaScript is faster than creating the buffer with Node-API.
const MAX_LATIN1_LEN: usize = 4096;

/// An id, a key or a value. In JavaScript, it is a string (as UTF-8) or a `Uint8Array`.
pub enum Bytes {
    /// An inline buffer, and the number of bytes in use.
    Inline([u8; INLINE_CAPACITY], usize),
    Heap(Vec<u8>),
}

impl Deref for Bytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Bytes::Inline(bytes, len) => &bytes[..*len],
            Bytes::Heap(bytes) => bytes,
        }
    }
}

impl From<&[u8]> for Bytes {
    fn from(bytes: &[u8]) -> Self {
        let mut short = [0; INLINE_CAPACITY];
        match short.get_mut(..bytes.len()) {
            Some(start) => {
                start.copy_from_slice(bytes);
                Bytes::Inline(short, bytes.len())
            }
            None => Bytes::Heap(bytes.to_vec()),
        }
    }
}

impl FromNapiValue for Bytes {
    unsafe fn from_napi_value(env: sys::napi_env, value: sys::napi_value) -> Result<Self> {
        let mut bytes = [0; INLINE_CAPACITY];
        let mut len = 0;
        // SAFETY: napi-rs passes a valid environment and value. Node-API writes at most
        // `INLINE_CAPACITY` bytes.
        unsafe {
            let text = bytes.as_mut_ptr().cast();
            if sys::napi_get_value_string_utf8(env, value, text, INLINE_CAPACITY, &mut len) != 0 {
                return Ok(Bytes::Heap(BufferSlice::from_napi_value(env, value)?.to_vec()));
            }
            // Node-API silently truncates at a character boundary. The string is known to be
            // complete only if another character (up to 4 bytes) and the NUL would have fit.
            if len + 4 < INLINE_CAPACITY {
                return Ok(Bytes::Inline(bytes, len));
            }
            String::from_napi_value(env, value).map(|text| Bytes::Heap(text.into_bytes()))
        }
    }
}

/// A non-negative integer, as a `number` or a `bigint`. The JavaScript code has checked it.
pub struct Number(pub(crate) u64);

impl FromNapiValue for Number {
    unsafe fn from_napi_value(env: sys::napi_env, value: sys::napi_value) -> Result<Self> {
        let mut number = 0.0;
        // SAFETY: napi-rs passes a valid environment and value.
        unsafe {
            if sys::napi_get_value_double(env, value, &mut number) != 0 {
                return BigInt::from_napi_value(env, value).map(|big| Number(big.get_u64().1));
            }
        }
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "the number is a non-negative integer"
        )]
        Ok(Number(number as u64))
    }
}

impl Number {
    /// Converts the number to a `usize`, saturating on overflow.
    pub(crate) fn size(&self) -> usize {
        usize::try_from(self.0).unwrap_or(usize::MAX)
    }
}

/// An integer result: a `number`, or a `bigint` above `Number.MAX_SAFE_INTEGER`.
pub struct Count(pub(crate) u64);

impl TypeName for Count {
    fn type_name() -> &'static str {
        "number | bigint"
    }

    fn value_type() -> ValueType {
        ValueType::Unknown
    }
}

impl ToNapiValue for Count {
    unsafe fn to_napi_value(env: sys::napi_env, count: Self) -> Result<sys::napi_value> {
        const MAX_SAFE_INTEGER: u64 = (1 << 53) - 1;
        // SAFETY: napi-rs passes a valid environment.
        unsafe {
            if count.0 <= MAX_SAFE_INTEGER {
                #[expect(clippy::cast_precision_loss, reason = "the number is small enough")]
                f64::to_napi_value(env, count.0 as f64)
            } else {
                BigInt::to_napi_value(env, count.0.into())
            }
        }
    }
}

/// One field of a row. JavaScript gets the fields of all rows in one list, because it makes objects
/// much faster than Node-API does.
pub enum Cell {
    None,
    Flag(bool),
    Count(u64),
    Big(u64),
    Word(&'static str),
    Name(Name),
    Data(Data),
}

impl Cell {
    /// The versions of shared keys are too large for a `number`, so they are always a `bigint`.
    pub(crate) const fn version(number: u64, is_shared: bool) -> Cell {
        if is_shared { Cell::Big(number) } else { Cell::Count(number) }
    }
}

impl ToNapiValue for Cell {
    unsafe fn to_napi_value(env: sys::napi_env, cell: Self) -> Result<sys::napi_value> {
        // SAFETY: napi-rs passes a valid environment.
        unsafe {
            match cell {
                Cell::None => ToNapiValue::to_napi_value(env, ()),
                Cell::Flag(flag) => ToNapiValue::to_napi_value(env, flag),
                Cell::Count(number) => ToNapiValue::to_napi_value(env, Count(number)),
                Cell::Big(number) => ToNapiValue::to_napi_value(env, BigInt::from(number)),
                Cell::Word(word) => ToNapiValue::to_napi_value(env, word),
                Cell::Name(name) => ToNapiValue::to_napi_value(env, name),
                Cell::Data(data) => ToNapiValue::to_napi_value(env, data),
            }
        }
    }
}

/// A value for JavaScript: a string if `is_text` is set and the bytes are valid UTF-8, and
/// otherwise a `Buffer`.
pub struct Data {
    pub(crate) bytes: Bytes,
    pub(crate) is_text: bool,
}

impl ToNapiValue for Data {
    unsafe fn to_napi_value(env: sys::napi_env, data: Self) -> Result<sys::napi_value> {
        let text = data.is_text.then(|| std::str::from_utf8(&data.bytes).ok()).flatten();
        // SAFETY: napi-rs passes a valid environment.
        unsafe {
            text.map_or_else(
                || buffer(env, &data.bytes),
                |text| ToNapiValue::to_napi_value(env, text),
            )
        }
    }
}

/// An id or a key for JavaScript. With `is_text`, it is always a string, so that a peer cannot
/// break calls such as `key.startsWith` by sending invalid UTF-8. Invalid bytes become lone
/// surrogates, as with Python's `surrogateescape`.
pub struct Name(pub(crate) Data);

impl ToNapiValue for Name {
    unsafe fn to_napi_value(env: sys::napi_env, Name(data): Self) -> Result<sys::napi_value> {
        if !data.is_text || std::str::from_utf8(&data.bytes).is_ok() {
            // SAFETY: napi-rs passes a valid environment.
            return unsafe { Data::to_napi_value(env, data) };
        }
        let mut text = Vec::new();
        for chunk in data.bytes.utf8_chunks() {
            text.extend(chunk.valid().encode_utf16());
            text.extend(chunk.invalid().iter().map(|byte| 0xdc00 + u16::from(*byte)));
        }
        // SAFETY: napi-rs passes a valid environment.
        unsafe { ToNapiValue::to_napi_value(env, Env::from_raw(env).create_string_utf16(&text)?) }
    }
}

/// A binary result, such as a message. A short result is passed as a Latin-1 string, which
/// `toBuffer` in `../lib/native.js` converts. That is three times as fast as creating the `Buffer`
/// with Node-API. In WebAssembly, the result is always a `Buffer`.
pub struct Raw(pub(crate) Vec<u8>);

impl ToNapiValue for Raw {
    unsafe fn to_napi_value(env: sys::napi_env, Raw(bytes): Self) -> Result<sys::napi_value> {
        // SAFETY: napi-rs passes a valid environment.
        unsafe {
            if IS_WASM || bytes.len() > MAX_LATIN1_LEN {
                return buffer(env, &bytes);
            }
            let env = Env::from_raw(env);
            ToNapiValue::to_napi_value(env.raw(), env.create_string_latin1(&bytes)?)
        }
    }
}

/// Copies `bytes` into a new `Buffer`.
///
/// # Safety
///
/// `env` must be valid.
unsafe fn buffer(env: sys::napi_env, bytes: &[u8]) -> Result<sys::napi_value> {
    let copy = BufferSlice::copy_from(&Env::from_raw(env), bytes)?;
    // SAFETY: the environment is valid.
    unsafe { ToNapiValue::to_napi_value(env, &copy) }
}
