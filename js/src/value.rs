//! The values that go from JavaScript to Rust and back.

#![allow(unsafe_code, reason = "napi-rs requires it for conversions")]

use std::ops::Deref;

use napi::bindgen_prelude::{
    BigInt, BufferSlice, Either, Env, FromNapiValue, Result, ToNapiValue, TypeName, ValueType, sys,
};

/// A longer string needs memory of its own.
const SHORT: usize = 48;

/// `Buffer.from` is faster than Node-API up to this size.
const PACKED: usize = 4096;

/// An id, a key or a value. In JavaScript, it is a string (as UTF-8) or a `Uint8Array`.
pub enum Bytes {
    /// The bytes, and their number.
    Short([u8; SHORT], usize),
    Long(Vec<u8>),
}

impl Deref for Bytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Bytes::Short(bytes, len) => &bytes[..*len],
            Bytes::Long(bytes) => bytes,
        }
    }
}

impl From<&[u8]> for Bytes {
    fn from(bytes: &[u8]) -> Self {
        let mut short = [0; SHORT];
        match short.get_mut(..bytes.len()) {
            Some(start) => {
                start.copy_from_slice(bytes);
                Bytes::Short(short, bytes.len())
            }
            None => Bytes::Long(bytes.to_vec()),
        }
    }
}

impl FromNapiValue for Bytes {
    unsafe fn from_napi_value(env: sys::napi_env, value: sys::napi_value) -> Result<Self> {
        let (mut bytes, mut len) = ([0; SHORT], 0);
        // SAFETY: napi-rs passes a valid environment and value. Node-API writes at most `SHORT`
        // bytes.
        unsafe {
            let text = bytes.as_mut_ptr().cast();
            if sys::napi_get_value_string_utf8(env, value, text, SHORT, &mut len) != 0 {
                return Ok(Bytes::Long(BufferSlice::from_napi_value(env, value)?.to_vec()));
            }
            // Node-API leaves out characters that have no place: up to four bytes, and a zero byte.
            if len + 4 < SHORT {
                return Ok(Bytes::Short(bytes, len));
            }
            String::from_napi_value(env, value).map(|text| Bytes::Long(text.into_bytes()))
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
    /// The number as a size.
    pub(crate) fn size(&self) -> usize {
        usize::try_from(self.0).unwrap_or(usize::MAX)
    }
}

/// A number for JavaScript: a `number`, or a `bigint` if a `number` would lose its last digits.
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

/// A version for JavaScript. The versions of shared keys are too large for a `number`, so they are
/// always a `bigint`.
pub type Version = Either<Count, BigInt>;

pub(crate) fn version(number: u64, is_shared: bool) -> Version {
    if is_shared { Either::B(number.into()) } else { Either::A(Count(number)) }
}

/// A value for JavaScript: a string if the program wants text and the bytes are UTF-8, and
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

/// An id or a key for JavaScript. If the program wants text, it is always a string, so that a peer
/// cannot make `key.startsWith` throw. Bytes that are not UTF-8 become surrogates, as in Python.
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

/// Bytes for JavaScript, such as a message. Short ones are a string with a character for each byte,
/// of which JavaScript makes a `Buffer` (`unpack` in `../lib/native.js`). This takes a third of the
/// time.
pub struct Raw(pub(crate) Vec<u8>);

impl ToNapiValue for Raw {
    unsafe fn to_napi_value(env: sys::napi_env, Raw(bytes): Self) -> Result<sys::napi_value> {
        // SAFETY: napi-rs passes a valid environment.
        unsafe {
            if bytes.len() > PACKED {
                return buffer(env, &bytes);
            }
            let env = Env::from_raw(env);
            ToNapiValue::to_napi_value(env.raw(), env.create_string_latin1(&bytes)?)
        }
    }
}

/// Make a `Buffer`.
///
/// # Safety
///
/// The environment must be valid.
unsafe fn buffer(env: sys::napi_env, bytes: &[u8]) -> Result<sys::napi_value> {
    let copy = BufferSlice::copy_from(&Env::from_raw(env), bytes)?;
    // SAFETY: the environment is valid.
    unsafe { ToNapiValue::to_napi_value(env, &copy) }
}
