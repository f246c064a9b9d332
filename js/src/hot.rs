//! The functions that programs call most often.
//!
//! For each call, napi-rs keeps a list of borrowed arguments, which takes a fifth of the time of a
//! short call. These functions do without it, because no JavaScript runs while they borrow.

#![allow(unsafe_code, reason = "Node-API calls these functions")]

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr;

use napi::bindgen_prelude::{Env, FromNapiValue, JsObjectValue, Object, Result, ToNapiValue, sys};
use napi::{JsError, check_status};
use napi_derive::napi;
use plasmid::Error;

use crate::error::refused;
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

/// Define a function for JavaScript that converts its arguments and calls another function.
macro_rules! hot {
    ($name:ident = $function:path, $($argument:ident),+) => {
        unsafe extern "C" fn $name(
            env: sys::napi_env,
            info: sys::napi_callback_info,
        ) -> sys::napi_value {
            // SAFETY: Node-API passes a valid environment, and `call` valid arguments.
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

/// Call `work` with the arguments of JavaScript. An error or a panic becomes an exception.
///
/// # Safety
///
/// Node-API must have passed the environment and the information.
unsafe fn call<const N: usize, R: ToNapiValue>(
    env: sys::napi_env,
    info: sys::napi_callback_info,
    work: impl FnOnce([sys::napi_value; N]) -> Result<R>,
) -> sys::napi_value {
    let (mut given, mut count) = ([ptr::null_mut(); N], N);
    let run = || {
        // SAFETY: the caller promises it. Node-API fills in `undefined` for missing arguments.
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
    result.unwrap_or_else(|_| Err(refused(Error::Panicked))).unwrap_or_else(|error| {
        // SAFETY: the caller promises it.
        unsafe { JsError::from(error).throw_into(env) };
        ptr::null_mut()
    })
}
