//! Hosts, nodes and streams that JavaScript holds.
//!
//! Each is an external value of Node-API, which JavaScript passes to the functions of this crate.
//! The classes of napi-rs would look nicer, but each call of a method takes 0.4 µs longer. This is
//! as long as the rest of a short call.

#![allow(unsafe_code, reason = "napi-rs requires it for conversions")]

use std::any::TypeId;
use std::ffi::c_void;
use std::ops::Deref;
use std::ptr;
use std::sync::Arc;

use napi::bindgen_prelude::{FromNapiValue, Result, ToNapiValue, sys};
use napi::{Error, check_status};

/// A value that JavaScript holds. It is dropped when JavaScript does not need it any more.
pub struct Handle<T: 'static>(Arc<T>);

/// The memory behind an external value.
#[repr(C)]
struct Held<T: 'static> {
    /// This comes first, so that it can be read before the type is known.
    kind: TypeId,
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
        let held = Box::into_raw(Box::new(Held { kind: TypeId::of::<T>(), value }));
        let mut external = ptr::null_mut();
        // SAFETY: napi-rs passes a valid environment. Node-API calls `release` once.
        check_status!(unsafe {
            let release = Some(release::<T> as _);
            sys::napi_create_external(env, held.cast(), release, ptr::null_mut(), &mut external)
        })?;
        Ok(external)
    }
}

extern "C" fn release<T: 'static>(_: sys::napi_env, held: *mut c_void, _: *mut c_void) {
    // SAFETY: `to_napi_value` has made this pointer, and nobody uses it any more.
    drop(unsafe { Box::from_raw(held.cast::<Held<T>>()) });
}

impl<T> FromNapiValue for Handle<T> {
    unsafe fn from_napi_value(env: sys::napi_env, value: sys::napi_value) -> Result<Self> {
        let mut held = ptr::null_mut();
        // SAFETY: napi-rs passes a valid environment and value. The JavaScript code passes only
        // external values of this crate, and all of them begin with a `TypeId`.
        unsafe {
            check_status!(sys::napi_get_value_external(env, value, &mut held))?;
            if *held.cast::<TypeId>() == TypeId::of::<T>() {
                return Ok(Handle((*held.cast::<Held<T>>()).value.clone()));
            }
        }
        Err(Error::from_reason("INTERNAL\na function got the wrong handle"))
    }
}
