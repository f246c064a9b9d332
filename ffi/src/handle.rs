//! Handles, the opaque objects of the C API: their allocation, locking and error texts.

use std::alloc::{self, Layout};
use std::any::Any;
use std::borrow::Cow;
use std::ffi::c_void;
use std::io::Write as _;
use std::mem;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, TryLockError};

use crate::boundary::{Buffer, Out, RequiredOut};
use crate::status::{
    Failure, Outcome, PLASMID_BUSY, PLASMID_INTERNAL, PLASMID_INVALID_ARGUMENT, PLASMID_OK,
    plasmid_status,
};
use crate::sys;

/// An opaque C type, such as `plasmid_host`. Each one is a wrapper around [`Inner`] that gives it a
/// distinct name in the header.
pub(crate) trait Handle: Sized + Send + Sync {
    type Object: Object;

    /// The name of the type. Its address tells the types apart.
    fn kind() -> &'static &'static str;

    fn new(inner: Inner<Self::Object>) -> Self;

    fn inner(&self) -> &Inner<Self::Object>;
}

/// Implements [`Handle`] for `$handle`, whose object has the type `$object`.
macro_rules! impl_handle {
    ($handle:ident, $object:ty) => {
        // `Header::of` relies on this.
        const _: () = assert!(std::mem::offset_of!($handle, inner) == 0);

        impl $crate::handle::Handle for $handle {
            type Object = $object;

            fn kind() -> &'static &'static str {
                static NAME: &str = stringify!($handle);
                &NAME
            }

            fn new(inner: $crate::handle::Inner<$object>) -> Self {
                $handle { inner }
            }

            fn inner(&self) -> &$crate::handle::Inner<$object> {
                &self.inner
            }
        }
    };
}
pub(crate) use impl_handle;

/// The contents of a handle. If creation failed, `object` holds the error, and every call on the
/// handle returns it.
#[repr(C)]
pub(crate) struct Inner<T> {
    header: Header,
    object: Outcome<T>,
    /// The node that this handle keeps running. Handles that are created from this one inherit it.
    owned_node: Option<OwnedNode>,
}

/// A node without its type, so that a program with only hosts links no code to close one.
type OwnedNode = Arc<dyn Send + Sync>;

/// The start of a handle of any type.
pub(crate) struct Header {
    kind: &'static &'static str,
    errors: LatestFailures,
}

impl Header {
    /// # Safety
    ///
    /// `handle` must meet the requirements of [`Ref::new`].
    unsafe fn of<'a>(handle: *const c_void) -> Option<&'a Header> {
        // SAFETY: every handle starts with its `Inner`, which starts with the `Header`.
        unsafe { handle.cast::<Header>().as_ref() }
    }

    fn is<H: Handle>(&self) -> bool {
        ptr::eq(self.kind, H::kind())
    }

    fn mismatch<H: Handle>(&self) -> String {
        let advice = match (*H::kind(), *self.kind) {
            ("plasmid_host", "plasmid_node") => ": get its host with plasmid_node_host",
            _ => "",
        };
        format!("the call needs a {}, but the handle is a {}{advice}", H::kind(), self.kind)
    }
}

/// The object behind a handle.
pub(crate) trait Object: Send + Sync {
    /// The reference or lock guard through which a call accesses the object.
    type Guard<'a>
    where
        Self: 'a;

    /// Acquires the object for one call.
    fn acquire(&self) -> Outcome<Self::Guard<'_>>;
}

/// An object that several threads can use at once.
pub(crate) trait Concurrent: Send + Sync + 'static {}

impl<T: Concurrent> Object for T {
    type Guard<'a> = &'a T;

    fn acquire(&self) -> Outcome<&T> {
        Ok(self)
    }
}

/// An object for one thread at a time. A concurrent call fails with `PLASMID_BUSY`.
impl<T: Send> Object for Mutex<T> {
    type Guard<'a>
        = MutexGuard<'a, T>
    where
        T: 'a;

    fn acquire(&self) -> Outcome<MutexGuard<'_, T>> {
        self.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => {
                let text = "another thread is using this handle; try again, or give each its own";
                Failure::new(PLASMID_BUSY, text)
            }
            TryLockError::Poisoned(_) => Failure::panicked(),
        })
    }
}

/// The latest failure for each status. With a single failure per handle, another thread could
/// replace it with that of a different status before the caller reads it.
#[derive(Default)]
struct LatestFailures(Mutex<Vec<Failure>>);

impl LatestFailures {
    fn lock(&self) -> MutexGuard<'_, Vec<Failure>> {
        // Poisoning is harmless: failures are only replaced or copied as a whole.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records `failure`, and returns it. A reference as the argument would make successful
    /// calls copy their results to memory too.
    #[cold]
    #[inline(never)]
    fn record(&self, failure: Failure) -> Failure {
        let mut failures = self.lock();
        match failures.iter_mut().find(|old| old.status == failure.status) {
            Some(old) => *old = failure.clone(),
            None => failures.push(failure.clone()),
        }
        failure
    }

    fn get(&self, status: plasmid_status) -> Option<Failure> {
        self.lock().iter().find(|failure| failure.status == status).cloned()
    }

    /// Returns the latest text for `status`, or an empty string if there is none.
    fn text(&self, status: plasmid_status) -> Cow<'static, str> {
        self.get(status).map(|failure| failure.text).unwrap_or_default()
    }
}

/// A handle argument from C. It is an error if it is NULL, or has another type.
pub(crate) struct Ref<'a, H>(Result<&'a H, Option<&'a Header>>);

impl<H> Clone for Ref<'_, H> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<H> Copy for Ref<'_, H> {}

impl<'a, H: Handle> Ref<'a, H> {
    /// # Safety
    ///
    /// `handle` must be NULL, or a handle of any type from this library that is not freed during
    /// the call.
    pub(crate) unsafe fn new(handle: *const H) -> Self {
        // SAFETY: the caller guarantees that `handle` is NULL or valid, and its header gives its
        // type. The library never creates a mutable reference to a handle.
        Ref(unsafe {
            match Header::of(handle.cast()) {
                Some(header) if header.is::<H>() => Ok(&*handle),
                other => Err(other),
            }
        })
    }

    pub(crate) const fn is_null(&self) -> bool {
        matches!(self.0, Err(None))
    }

    /// Returns the handle's object, or the status of a failed handle. This takes no lock.
    pub(crate) fn peek(self) -> Result<&'a H::Object, plasmid_status> {
        let handle = self.0.map_err(|_| PLASMID_INVALID_ARGUMENT)?;
        handle.inner().object.as_ref().map_err(|failure| failure.status)
    }

    /// Runs `work` on the handle's object. Catches panics, and records any error text in the
    /// handle.
    pub(crate) fn try_call<T>(
        self,
        work: impl FnOnce(<H::Object as Object>::Guard<'a>) -> Outcome<T>,
    ) -> Outcome<T> {
        sys::uncancelled(|| self.try_compute(work))
    }

    /// Like [`try_call`](Self::try_call), but faster. `work` must do no I/O, during which the
    /// thread could be cancelled.
    pub(crate) fn try_compute<T>(
        self,
        work: impl FnOnce(<H::Object as Object>::Guard<'a>) -> Outcome<T>,
    ) -> Outcome<T> {
        let Inner { object, header, .. } = self.0.map_err(Self::refuse)?.inner();
        let result = catch_panic(|| work(object.as_ref().map_err(Clone::clone)?.acquire()?));
        result.map_err(|failure| header.errors.record(failure))
    }

    #[cold]
    #[inline(never)]
    fn refuse(other: Option<&Header>) -> Failure {
        match other {
            Some(header) => header.errors.record(Failure::invalid(header.mismatch::<H>())),
            None => Failure::invalid(format!("the {} is NULL", H::kind())),
        }
    }

    /// Like [`try_call`](Self::try_call), but returns only the status.
    pub(crate) fn call(
        self,
        work: impl FnOnce(<H::Object as Object>::Guard<'a>) -> Outcome,
    ) -> plasmid_status {
        self.try_call(work).map_or_else(|failure| failure.status, |()| PLASMID_OK)
    }

    /// Runs `work` on the handle's object, and writes the result to `out`. If `out` is NULL, this
    /// fails before `work` can change anything.
    pub(crate) fn get<T>(
        self,
        out: Out<T>,
        work: impl FnOnce(<H::Object as Object>::Guard<'a>) -> Outcome<T>,
    ) -> plasmid_status {
        self.call(|object| {
            let place = out.required()?;
            place.put(work(object)?);
            Ok(())
        })
    }

    /// Runs `work` on the handle's object, and writes the result to `out` as a new handle. An error
    /// text is recorded in both handles.
    pub(crate) fn create<M: Handle>(
        self,
        out: Out<*mut M>,
        work: impl FnOnce(<H::Object as Object>::Guard<'a>) -> Outcome<M::Object>,
    ) -> plasmid_status {
        let owned_node = self.0.ok().and_then(|handle| handle.inner().owned_node.clone());
        self.create_owning(out, |object| Ok((work(object)?, owned_node)))
    }

    /// Like [`create`](Self::create), but `work` also returns the node that the new handle owns.
    pub(crate) fn create_owning<M: Handle>(
        self,
        out: Out<*mut M>,
        work: impl FnOnce(<H::Object as Object>::Guard<'a>) -> Outcome<Contents<M>>,
    ) -> plasmid_status {
        match out.required() {
            Ok(place) => put_new_handle(place, self.try_call(work)),
            Err(failure) => self.fail(failure),
        }
    }

    #[cold]
    #[inline(never)]
    fn fail(self, failure: Failure) -> plasmid_status {
        self.call(|_| Err(failure))
    }

    /// Copies the latest error text for `status` to `out`. This function does not record its own
    /// errors, so it never overwrites a text.
    pub(crate) fn copy_error(self, status: plasmid_status, out: Buffer) -> plasmid_status {
        let Some(header) = self.0.map_or_else(|other| other, |it| Some(&it.inner().header)) else {
            return PLASMID_INVALID_ARGUMENT;
        };
        status_of(&catch(|| out.check()?.put_start(header.errors.text(status).as_bytes())))
    }
}

/// Runs `work`, and writes the result to `out` as a new handle.
pub(crate) fn create<M: Handle>(
    out: Out<*mut M>,
    work: impl FnOnce() -> Outcome<M::Object>,
) -> plasmid_status {
    match out.required() {
        Ok(place) => put_new_handle(place, catch(|| Ok((work()?, None)))),
        Err(failure) => failure.status,
    }
}

/// Returns the latest error text for `status` in a handle of any type.
///
/// # Safety
///
/// `handle` must meet the requirements of [`Ref::new`].
pub(crate) unsafe fn error_text(handle: *const c_void, status: plasmid_status) -> Outcome<String> {
    // SAFETY: the caller guarantees that `handle` is NULL or valid.
    let failure = unsafe { latest_failure(handle, status) }?;
    Ok(failure.map(|failure| failure.text.into_owned()).unwrap_or_default())
}

/// Returns the latest failure with `status` in a handle of any type.
///
/// # Safety
///
/// `handle` must meet the requirements of [`Ref::new`].
pub(crate) unsafe fn latest_failure(
    handle: *const c_void,
    status: plasmid_status,
) -> Outcome<Option<Failure>> {
    // SAFETY: the caller guarantees that `handle` is NULL or valid.
    let header = unsafe { Header::of(handle) };
    let header = header.ok_or_else(|| Failure::invalid("the handle is NULL"))?;
    Ok(header.errors.get(status))
}

/// The object of a new handle, and the node that the handle owns.
type Contents<M> = (<M as Handle>::Object, Option<OwnedNode>);

/// Wraps `contents` in a new handle, to be released with [`free`], and writes the handle to
/// `place`. Writes NULL if allocation fails.
#[inline(never)]
fn put_new_handle<M: Handle>(
    place: RequiredOut<*mut M>,
    contents: Outcome<Contents<M>>,
) -> plasmid_status {
    let status = status_of(&contents);
    let errors = LatestFailures::default();
    let (object, owned_node) = match contents {
        Ok((object, owned_node)) => (Ok(object), owned_node),
        Err(failure) => (Err(errors.record(failure)), None),
    };
    let header = Header { kind: M::kind(), errors };
    let handle = allocate(M::new(Inner { header, object, owned_node }));
    place.put(handle);
    if handle.is_null() { PLASMID_INTERNAL } else { status }
}

/// Like `Box::into_raw(Box::new(value))`, but returns NULL instead of aborting if allocation fails.
fn allocate<T>(value: T) -> *mut T {
    const { assert!(size_of::<T>() > 0, "cannot allocate a zero-sized type") };
    // SAFETY: the size is not 0.
    let place: *mut T = unsafe { alloc::alloc(Layout::new::<T>()) }.cast();
    if !place.is_null() {
        // SAFETY: this memory was just allocated for a `T`.
        unsafe { ptr::write(place, value) };
    }
    place
}

/// Frees a handle.
///
/// # Safety
///
/// `handle` must be NULL, or a handle from this library that has not been freed and is not in use
/// by another call.
pub(crate) unsafe fn free<H: Handle>(handle: *mut H) {
    // SAFETY: the caller guarantees that `handle` is NULL or valid.
    let Some(header) = (unsafe { Header::of(handle.cast()) }) else { return };
    let mismatch = (!header.is::<H>()).then(|| header.mismatch::<H>());
    let _ = catch(|| {
        match mismatch {
            // Such a function has no status.
            Some(text) => drop(writeln!(std::io::stderr(), "plasmid: nothing is freed: {text}")),
            // SAFETY: the caller gives up its handle, which `allocate` created with the same
            // allocator and layout as a `Box`.
            None => drop(unsafe { Box::from_raw(handle) }),
        }
        Ok(())
    });
}

pub(crate) fn status_of<T>(result: &Outcome<T>) -> plasmid_status {
    result.as_ref().map_or_else(|failure| failure.status, |_| PLASMID_OK)
}

/// Runs `work` to its end, although it may panic, or the thread may be cancelled.
pub(crate) fn catch<T>(work: impl FnOnce() -> Outcome<T>) -> Outcome<T> {
    sys::uncancelled(|| catch_panic(work))
}

/// Runs `work`, and converts a panic into an error, because a panic must not unwind into C.
fn catch_panic<T>(work: impl FnOnce() -> Outcome<T>) -> Outcome<T> {
    // `AssertUnwindSafe` is justified: state is only modified under a lock. A panic poisons that
    // lock, so later calls cannot see a partial change.
    catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|payload| Err(failure_of_panic(payload)))
}

#[cold]
#[inline(never)]
fn failure_of_panic(payload: Box<dyn Any + Send>) -> Failure {
    // The payload can have any type, so dropping it can panic too. The payload of that second
    // panic is leaked, because dropping it could panic again.
    if let Err(again) = catch_unwind(AssertUnwindSafe(|| drop(payload))) {
        mem::forget(again);
    }
    Failure::panicked()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::{plasmid_batch_free, plasmid_batch_new, plasmid_batch_set};
    use crate::host::{plasmid_host_free, plasmid_host_new};
    use crate::stream::{plasmid_stream_free, plasmid_stream_new, plasmid_stream_rounds};

    /// The test locks the handles itself, to simulate another thread in the middle of a call.
    #[test]
    fn a_handle_that_another_thread_uses_is_busy() {
        let mut host = ptr::null_mut();
        let mut batch = ptr::null_mut();
        let mut stream = ptr::null_mut();
        let key = b"key".as_ptr().cast();
        let mut rounds = 77;
        // SAFETY: every pointer is valid, and the handles are freed after their last use.
        unsafe {
            assert_eq!(plasmid_host_new(key, 3, ptr::null(), &raw mut host), PLASMID_OK);
            assert_eq!(plasmid_batch_new(host, &raw mut batch), PLASMID_OK);
            assert_eq!(plasmid_stream_new(host, 0, &raw mut stream), PLASMID_OK);

            let batch_object = (*batch).inner().object.as_ref().ok();
            let stream_object = (*stream).inner().object.as_ref().ok();
            let uses = (batch_object.map(Object::acquire), stream_object.map(Object::acquire));
            assert!(matches!(uses, (Some(Ok(_)), Some(Ok(_)))));
            assert_eq!(plasmid_batch_set(batch, key, 3, key, 3), PLASMID_BUSY);
            assert_eq!(plasmid_stream_rounds(stream, &raw mut rounds), PLASMID_BUSY);
            assert_eq!(rounds, 77, "a failed call wrote its output");
            drop(uses);

            assert_eq!(plasmid_batch_set(batch, key, 3, key, 3), PLASMID_OK);
            assert_eq!(plasmid_stream_rounds(stream, &raw mut rounds), PLASMID_OK);
            assert_eq!(rounds, 0);
            plasmid_stream_free(stream);
            plasmid_batch_free(batch);
            plasmid_host_free(host);
        }
    }
}
