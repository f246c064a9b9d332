//! Functions that panic on purpose. They are compiled only for tests.

use crate::boundary::from_c;
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::status::plasmid_status;
use crate::stream::plasmid_stream;

/// Panic while changing a host, which poisons the host.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_force_panic(host: *mut plasmid_host) -> plasmid_status {
    from_c!(Ref(host));
    host.call(|host| Ok(host.change(|_| panic!("forced"))?))
}

/// Panic while a stream is changing its host, which poisons both.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_stream_force_panic(stream: *mut plasmid_stream) -> plasmid_status {
    from_c!(Ref(stream));
    stream.call(|state| Ok(state.host.change(|_| panic!("forced"))?))
}
