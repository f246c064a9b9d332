//! Sets the SONAME of the shared library, because rustc does not.

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    // Before 1.0, every minor version can change the ABI, so the SONAME includes the minor version.
    let major = std::env::var("CARGO_PKG_VERSION_MAJOR").unwrap_or_default();
    let minor = std::env::var("CARGO_PKG_VERSION_MINOR").unwrap_or_default();
    if std::env::var("CARGO_CFG_TARGET_OS").as_deref() == Ok("linux") {
        println!("cargo:rustc-cdylib-link-arg=-Wl,-soname,libplasmid.so.{major}.{minor}");
    }
}
