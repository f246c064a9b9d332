//! Sets the SONAME of the shared library, because rustc does not.

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    // The SONAME does not follow the version, because compiled programs must keep loading.
    if std::env::var("CARGO_CFG_TARGET_OS").as_deref() == Ok("linux") {
        println!("cargo:rustc-cdylib-link-arg=-Wl,-soname,libplasmid.so.0.1");
    }
}
