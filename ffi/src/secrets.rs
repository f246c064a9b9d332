//! The secrets that the hosts of a cluster share.

use std::ffi::c_void;

use plasmid::{OptionValue, Secret, Settings, core, new_secret};

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::config::{plasmid_config, set};
use crate::durable::path_of;
use crate::handle::{Ref, catch, status_of};
use crate::host::plasmid_host;
use crate::slice::plasmid_slice;
use crate::status::{
    Failure, Outcome, PLASMID_FOREIGN, PLASMID_LIMIT, PLASMID_MALFORMED, PLASMID_UNKNOWN_SECRET,
    PLASMID_UNSEALED, plasmid_status,
};

/// The length of a secret from `plasmid_new_secret`, in characters.
pub const PLASMID_SECRET_CHARS: usize = 64;

/// Generate a random secret, and write it to `out` as 64 hexadecimal digits, without a terminating
/// NUL. Generate one secret per cluster and give it to all hosts, for example in an environment
/// variable.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_new_secret(
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Buffer(out, out_cap, out_len));
    status_of(&catch(|| out.check()?.put(new_secret()?.as_bytes())))
}

/// Add a secret that all hosts of the cluster share: 32 random bytes, either raw or as 64
/// hexadecimal digits (see `plasmid_new_secret`). Default: none.
///
/// The host seals (encrypts and authenticates) its messages with the first secret, and accepts
/// messages sealed with any of its secrets. It refuses all other messages with `PLASMID_UNSEALED`
/// or `PLASMID_UNKNOWN_SECRET`, and never answers them. Sealing raises the minimum budget of a
/// message to 545 bytes.
///
/// Returns `PLASMID_INVALID_ARGUMENT` if `secret` is not a valid secret.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_add_secret(
    config: *mut plasmid_config,
    secret: *const c_void,
    secret_len: usize,
) -> plasmid_status {
    from_c!(Ref(config), Input(secret, secret_len));
    config.set(|settings| {
        let mut secrets = vec![parse(secret.bytes()?)?];
        if let Some(OptionValue::Secrets(earlier)) = settings.get("secrets") {
            secrets.splice(..0, earlier.iter().cloned());
        }
        Ok(settings.set("secrets", secrets)?)
    })
}

/// Set whether a host with secrets also accepts unsealed messages (1) or refuses them (0).
/// Default: 0.
///
/// Answers to unsealed messages are unsealed too, so a sender without the secret can still read and
/// write everything. Enable this only while you introduce secrets to a running cluster.
/// `plasmid_host_set_secrets` disables it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_accept_unsealed(
    config: *mut plasmid_config,
    accept_unsealed: u32,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "accept_unsealed", accept_unsealed) }
}

/// Replace all secrets of a running host with the `count` secrets in the array `secrets`. From then
/// on, the host refuses unsealed messages.
///
/// To rotate a secret, call this three times on every host: with (old, new), then (new, old), then
/// (new). Finish each step on all hosts before you start the next.
///
/// Returns `PLASMID_INVALID_ARGUMENT`, and keeps the current secrets, if a secret is invalid or
/// `count` is 0.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_set_secrets(
    host: *mut plasmid_host,
    secrets: *const plasmid_slice,
    count: usize,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    let (host, secrets) =
        unsafe { (Ref::new(host), plasmid_slice::inputs("secrets", secrets, count)) };
    host.call(|host| {
        let secrets = secrets?.into_iter().map(|secret| parse(secret.bytes()?));
        Ok(host.set_secrets(secrets.collect::<Outcome<_>>()?)?)
    })
}

/// Like `plasmid_host_set_secrets`, but take the secrets as one text: each in hexadecimal digits,
/// with commas or line ends between them. A line that starts with `#` is a comment.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_set_secrets_text(
    host: *mut plasmid_host,
    text: *const c_void,
    text_len: usize,
) -> plasmid_status {
    from_c!(Ref(host), Input(text, text_len));
    host.call(|host| {
        let mut settings = Settings::new();
        settings.set_text("secrets", text.os_str()?)?;
        Ok(host.set_secrets(settings.config().secrets)?)
    })
}

/// Like `plasmid_host_set_secrets`, but read the secrets from a file, as the option `secrets_file`
/// does. A file that cannot be read gives `PLASMID_INVALID_ARGUMENT` too.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_set_secrets_file(
    host: *mut plasmid_host,
    path: *const c_void,
    path_len: usize,
) -> plasmid_status {
    from_c!(Ref(host), Input(path, path_len));
    host.call(|host| Ok(host.set_secrets_file(path_of(&path)?)?))
}

/// Get the number of messages that the host has refused with `status`, which must be
/// `PLASMID_MALFORMED`, `PLASMID_FOREIGN`, `PLASMID_LIMIT`, `PLASMID_UNSEALED` or
/// `PLASMID_UNKNOWN_SECRET`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_refused_messages(
    host: *const plasmid_host,
    status: plasmid_status,
    count: *mut u64,
) -> plasmid_status {
    from_c!(Ref(host), Out(count));
    host.read(|host| {
        let count = count.required()?;
        count.put(refused(host, status)?);
        Ok(())
    })
}

fn parse(secret: &[u8]) -> Outcome<Secret> {
    Secret::parse(secret).map_err(|error| Failure::invalid(error.to_string()))
}

fn refused(host: &core::Host, status: plasmid_status) -> Outcome<u64> {
    let refused = host.refused_messages();
    match status {
        PLASMID_MALFORMED => Ok(refused.malformed),
        PLASMID_FOREIGN => Ok(refused.foreign),
        PLASMID_LIMIT => Ok(refused.too_large),
        PLASMID_UNSEALED => Ok(refused.unsealed),
        PLASMID_UNKNOWN_SECRET => Ok(refused.unknown_secret),
        _ => Err(Failure::invalid("messages are never refused with this status")),
    }
}
