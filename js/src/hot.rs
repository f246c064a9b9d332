//! Raw Node-API entry points for the most frequent calls.
//!
//! The wrappers that napi-rs generates track borrowed arguments, which costs a fifth of a short
//! call. These entry points skip the tracking. That is safe because no JavaScript runs while they
//! borrow.

#![allow(unsafe_code, reason = "Node-API calls these functions")]

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr;

use napi::bindgen_prelude::{Env, FromNapiValue, JsObjectValue, Object, Result, ToNapiValue, sys};
use napi::{JsError, check_status};
use napi_derive::napi;
use plasmid::Error;

use crate::error::js_error;
use crate::{gossip, read, write};

#[napi(module_exports)]
pub fn export(mut exports: Object<'_>, env: Env) -> Result<()> {
    let functions: [(&str, Callback); 4] =
        [("get", get), ("getRaw", get_raw), ("set", set), ("receive", receive)];
    functions.into_iter().try_for_each(|(name, function)| {
        exports.set_named_property(name, env.create_function::<(), ()>(name, function)?)
    })
}

type Callback = unsafe extern "C" fn(sys::napi_env, sys::napi_callback_info) -> sys::napi_value;

/// Defines the Node-API callback `$name`, which converts its arguments and calls `$function`.
macro_rules! hot {
    ($name:ident = $function:path, $($argument:ident),+) => {
        unsafe extern "C" fn $name(
            env: sys::napi_env,
            info: sys::napi_callback_info,
        ) -> sys::napi_value {
            // SAFETY: Node-API passes a valid `env` and `info`, and `call` passes valid arguments.
            unsafe {
                call(env, info, |[$($argument),+]| {
                    $function($(FromNapiValue::from_napi_value(env, $argument)?),+)
                })
            }
        }
    };
}

hot!(get = read::get, host, key);
hot!(get_raw = read::get_raw, host, key, participant);
hot!(set = write::set, host, key, value);
hot!(receive = gossip::receive, host, message, budget);

/// Calls `work` with the JavaScript arguments. An error or a panic becomes an exception.
///
/// # Safety
///
/// `env` and `info` must be the values that Node-API passed to the current callback.
unsafe fn call<const N: usize, R: ToNapiValue>(
    env: sys::napi_env,
    info: sys::napi_callback_info,
    work: impl FnOnce([sys::napi_value; N]) -> Result<R>,
) -> sys::napi_value {
    let (mut given, mut count) = ([ptr::null_mut(); N], N);
    let run = || {
        // SAFETY: the caller guarantees that `env` and `info` are valid. Node-API fills in
        // `undefined` for missing arguments.
        unsafe {
            let (this, data) = (ptr::null_mut(), ptr::null_mut());
            check_status!(sys::napi_get_cb_info(
                env,
                info,
                &mut count,
                given.as_mut_ptr(),
                this,
                data
            ))?;
            R::to_napi_value(env, work(given)?)
        }
    };
    let result = catch_unwind(AssertUnwindSafe(run));
    result.unwrap_or_else(|_| Err(js_error(Error::Panicked))).unwrap_or_else(|error| {
        // SAFETY: the caller guarantees that `env` is valid.
        unsafe { JsError::from(error).throw_into(env) };
        ptr::null_mut()
    })
}
