//! Opaque handles through which JavaScript owns hosts, nodes and streams.
//!
//! A handle is a Node-API external value that JavaScript passes to this crate's functions. napi-rs
//! classes would add 0.4 µs to each call, which doubles the time of a short call.

#![allow(unsafe_code, reason = "napi-rs requires it for conversions")]

use std::any::TypeId;
use std::ffi::c_void;
use std::ops::Deref;
use std::ptr;
use std::sync::Arc;

use napi::bindgen_prelude::{FromNapiValue, Result, ToNapiValue, sys};
use napi::{Error, check_status};

/// A reference-counted Rust value. JavaScript's reference is released by garbage collection.
pub struct Handle<T: 'static>(Arc<T>);

/// The memory behind an external value.
#[repr(C)]
struct External<T: 'static> {
    /// The id of `T`. It is the first field, so it can be read without knowing `T`.
    type_id: TypeId,
    value: Arc<T>,
}

impl<T> Handle<T> {
    pub(crate) fn new(value: T) -> Self {
        Handle(Arc::new(value))
    }
}

impl<T> Deref for Handle<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T> ToNapiValue for Handle<T> {
    unsafe fn to_napi_value(env: sys::napi_env, Handle(value): Self) -> Result<sys::napi_value> {
        let pointer = Box::into_raw(Box::new(External { type_id: TypeId::of::<T>(), value }));
        let mut external = ptr::null_mut();
        // SAFETY: napi-rs passes a valid environment. Node-API calls `release` once.
        check_status!(unsafe {
            let release = Some(release::<T> as _);
            sys::napi_create_external(env, pointer.cast(), release, ptr::null_mut(), &mut external)
        })?;
        Ok(external)
    }
}

extern "C" fn release<T: 'static>(_: sys::napi_env, pointer: *mut c_void, _: *mut c_void) {
    // SAFETY: the pointer comes from `Box::into_raw` in `to_napi_value`, and is no longer in use.
    drop(unsafe { Box::from_raw(pointer.cast::<External<T>>()) });
}

impl<T> FromNapiValue for Handle<T> {
    unsafe fn from_napi_value(env: sys::napi_env, value: sys::napi_value) -> Result<Self> {
        let mut pointer = ptr::null_mut();
        // SAFETY: napi-rs passes a valid environment and value. The JavaScript code passes only
        // external values of this crate.
        unsafe {
            check_status!(sys::napi_get_value_external(env, value, &mut pointer))?;
            if let Some(value) = value_at::<T>(pointer) {
                return Ok(Handle(value.clone()));
            }
        }
        Err(Error::from_reason("INTERNAL\na function got the wrong handle"))
    }
}

/// Returns the value behind an external value, if it is a `T`.
///
/// # Safety
///
/// `pointer` must be the data of an external value of this crate that outlives `'a`.
pub(crate) unsafe fn value_at<'a, T: 'static>(pointer: *mut c_void) -> Option<&'a Arc<T>> {
    // SAFETY: all external values of this crate begin with a `TypeId`.
    unsafe {
        let is_right = *pointer.cast::<TypeId>() == TypeId::of::<T>();
        is_right.then(|| &(*pointer.cast::<External<T>>()).value)
    }
}
