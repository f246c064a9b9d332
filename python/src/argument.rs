//! Conversion of Python arguments to Rust types, and the errors for invalid arguments.

use std::ffi::OsString;
use std::ops::Deref;

use pyo3::buffer::PyBuffer;
use pyo3::exceptions::{PyTypeError, PyValueError};
use pyo3::prelude::*;
use pyo3::pybacked::{PyBackedBytes, PyBackedStr};
use pyo3::type_object::PyTypeInfo;
use pyo3::types::{PyBool, PyBytes, PyFloat, PyInt, PyIterator, PyString};

/// The types that [`Bytes`] accepts, for an error.
pub(crate) const BYTES: &str = "bytes, or another object with a buffer of single bytes";

/// Bytes from `bytes`, `bytearray`, `memoryview` or any other object with a buffer of bytes.
///
/// Only `bytes` are borrowed. All others are copied, because another thread could change them while
/// the host reads them.
pub(crate) enum Bytes {
    Borrowed(PyBackedBytes),
    Copied(Vec<u8>),
}

impl Deref for Bytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Bytes::Borrowed(bytes) => bytes,
            Bytes::Copied(bytes) => bytes,
        }
    }
}

impl FromPyObject<'_, '_> for Bytes {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        if let Ok(bytes) = object.extract() {
            return Ok(Bytes::Borrowed(bytes));
        }
        match PyBuffer::<u8>::get(&object) {
            Ok(buffer) => Ok(Bytes::Copied(buffer.to_vec(object.py())?)),
            Err(_) => Err(type_error(&object, BYTES)),
        }
    }
}

/// An id or a key: a `str` (as UTF-8), [`Bytes`], or an `int` (as decimal text).
pub(crate) enum Key {
    Bytes(Bytes),
    Text(PyBackedStr),
}

impl Deref for Key {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Key::Bytes(bytes) => bytes,
            Key::Text(text) => text.as_bytes(),
        }
    }
}

impl FromPyObject<'_, '_> for Key {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        if object.is_instance_of::<PyString>() {
            return text(&object);
        }
        let hint = if object.is_none() { "" } else { ": convert it to text, as with str()" };
        int_or_bytes(&object)?
            .ok_or_else(|| type_error_with_hint(&object, "str, bytes or int", hint))
    }
}

/// A value: any type that [`Key`] accepts, or a `float` as text.
pub(crate) struct Value(pub(crate) Key);

impl Deref for Value {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0
    }
}

impl FromPyObject<'_, '_> for Value {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        if object.is_instance_of::<PyString>() {
            return text(&object).map(Value);
        }
        if let Some(key) = int_or_bytes(&object)? {
            return Ok(Value(key));
        }
        if object.is_instance_of::<PyFloat>() {
            return number::<PyFloat>(&object).map(Value);
        }
        let hint = if object.is_none() {
            ": to delete a key, call delete(key)"
        } else if object.is_instance_of::<PyBool>() {
            ": it would come back as text, which is always true. Use encoding='json'"
        } else {
            ": convert it to text, as with json.dumps() or str(), or use encoding='json'"
        };
        Err(type_error_with_hint(&object, "str, bytes, int or float", hint))
    }
}

/// Encodes a `str` as UTF-8. Surrogate escapes become the invalid bytes that they stand for.
fn text(object: &Bound<'_, PyAny>) -> PyResult<Key> {
    match object.extract() {
        Ok(text) => Ok(Key::Text(text)),
        Err(_) => escaped(object),
    }
}

#[cold]
fn escaped(object: &Bound<'_, PyAny>) -> PyResult<Key> {
    let bytes = object.call_method1("encode", ("utf-8", "surrogateescape"))?;
    Ok(Key::Bytes(bytes.extract()?))
}

/// Converts an `int` or a bytes-like object. Returns `None` for all other types.
fn int_or_bytes(object: &Bound<'_, PyAny>) -> PyResult<Option<Key>> {
    if is_int(object) {
        return number::<PyInt>(object).map(Some);
    }
    Ok(object.extract().ok().map(Key::Bytes))
}

/// Formats a number with the `__repr__` of its base class `T`. The object's own `__repr__` is not
/// used, because a subclass such as `IntEnum` returns a name.
pub(crate) fn number<T: PyTypeInfo>(object: &Bound<'_, PyAny>) -> PyResult<Key> {
    let text = object.py().get_type::<T>().call_method1("__repr__", (object,))?;
    text.extract().map(Key::Text)
}

/// An `int` from 0 to 2⁶⁴−1.
pub(crate) struct Unsigned(pub(crate) u64);

impl Unsigned {
    /// Returns the number as a size. It saturates at `usize::MAX`, which means "no limit".
    pub(crate) fn size(&self) -> usize {
        usize::try_from(self.0).unwrap_or(usize::MAX)
    }
}

impl FromPyObject<'_, '_> for Unsigned {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        if !is_int(&object) {
            return Err(type_error(&object, "int"));
        }
        let number = object.extract::<u64>().map(Unsigned);
        number.map_err(|_| PyValueError::new_err("expected an int from 0 to 2**64 - 1"))
    }
}

/// An `int` that fits into 64 bits with its sign.
pub(crate) struct Signed(pub(crate) i64);

impl FromPyObject<'_, '_> for Signed {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        if !is_int(&object) {
            return Err(type_error(&object, "int"));
        }
        let number = object.extract::<i64>().map(Signed);
        number.map_err(|_| PyValueError::new_err("expected an int from -2**63 to 2**63 - 1"))
    }
}

/// A list of strings, such as addresses.
pub(crate) struct StringList(pub(crate) Vec<String>);

impl FromPyObject<'_, '_> for StringList {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        let text = |item: PyResult<Bound<'_, PyAny>>| {
            let item = item?;
            item.extract().map_err(|_| type_error(&item, "str"))
        };
        items(&object, "a list of str")?.map(text).collect::<PyResult<_>>().map(StringList)
    }
}

/// Returns an iterator over a list argument. Refuses a single `str` or `bytes`: both are iterable,
/// but the caller almost certainly forgot the list around them.
pub(crate) fn items<'py>(
    object: &Bound<'py, PyAny>,
    expected: &str,
) -> PyResult<Bound<'py, PyIterator>> {
    crate::sys::guard_this_thread();
    let is_one = object.is_instance_of::<PyString>() || object.is_instance_of::<PyBytes>();
    match object.try_iter() {
        Ok(items) if !is_one => Ok(items),
        _ => Err(type_error(object, expected)),
    }
}

/// An optional argument for which passing Python's `None` differs from omitting it.
pub(crate) struct Omittable<'py>(pub(crate) Option<Bound<'py, PyAny>>);

impl<'py> FromPyObject<'_, 'py> for Omittable<'py> {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, 'py, PyAny>) -> PyResult<Self> {
        Ok(Omittable(Some(object.to_owned())))
    }
}

/// A non-empty file path, from a `str` or an `os.PathLike[str]`.
pub(crate) struct FilePath(pub(crate) OsString);

impl FromPyObject<'_, '_> for FilePath {
    type Error = PyErr;

    fn extract(object: Borrowed<'_, '_, PyAny>) -> PyResult<Self> {
        crate::sys::guard_this_thread();
        let path = object.py().import("os")?.call_method1("fspath", (object,))?;
        if !path.is_instance_of::<PyString>() {
            let hint = ": convert it with os.fsdecode()";
            return Err(type_error_with_hint(&path, "a path as str or os.PathLike[str]", hint));
        }
        let path: OsString = path.extract()?;
        if path.is_empty() {
            return Err(PyValueError::new_err("expected a non-empty path"));
        }
        Ok(FilePath(path))
    }
}

/// Returns whether the object is an `int` but not a `bool`. In Python, `bool` is a subclass of
/// `int`, but `True` as a key or as a size is a mistake.
pub(crate) fn is_int(object: &Bound<'_, PyAny>) -> bool {
    object.is_instance_of::<PyInt>() && !object.is_instance_of::<PyBool>()
}

/// Returns the `TypeError` for an argument of the wrong type.
pub(crate) fn type_error(object: &Bound<'_, PyAny>, expected: &str) -> PyErr {
    type_error_with_hint(object, expected, "")
}

/// Like [`type_error`], but appends a hint on how to fix the call.
pub(crate) fn type_error_with_hint(object: &Bound<'_, PyAny>, expected: &str, hint: &str) -> PyErr {
    // The module tells `numpy.bool` from `bool`.
    let name = object.get_type().fully_qualified_name();
    let name = name.map_or_else(|_| "?".into(), |name| name.to_string());
    PyTypeError::new_err(format!("expected {expected}, not {name}{hint}"))
}

/// Returns the Python spelling of a `bool`.
pub(crate) const fn repr(value: bool) -> &'static str {
    if value { "True" } else { "False" }
}

/// Returns the `TypeError` for a call that passes one option under both of its names.
pub(crate) fn given_twice(call: &str, name: &str, other: &str) -> PyErr {
    PyTypeError::new_err(format!(
        "{call}() got both '{name}' and '{other}', which are the same option: pass only '{name}'"
    ))
}

/// Names the argument in a note (`__notes__`), as PyO3 does for those that it converts itself.
pub(crate) fn with_note(py: Python<'_>, error: PyErr, argument: &str) -> PyErr {
    let note = format!("while processing '{argument}'");
    error.value(py).call_method1("add_note", (note,)).err().unwrap_or(error)
}
