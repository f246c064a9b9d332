//! Sets the name by which programs load the shared library, because rustc does not.

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    // The name does not follow the version, because compiled programs must keep loading.
    let name = match std::env::var("CARGO_CFG_TARGET_OS").as_deref() {
        // A runtime may close the library before its finalisers have freed the last handles.
        //
        // A new thread would register its thread-locals with glibc, under the loader's lock. It
        // would then hang while a plugin's constructor or destructor waits for the node. Without
        // that function, Rust uses pthread keys, which is safe in a library that stays loaded.
        Ok("linux") => "-soname,libplasmid.so.0.1,-z,nodelete,--wrap,__cxa_thread_atexit_impl",
        // The default is the path in the build directory. `@rpath` keeps the library relocatable.
        Ok("macos") => "-install_name,@rpath/libplasmid.0.1.dylib",
        _ => return,
    };
    println!("cargo:rustc-cdylib-link-arg=-Wl,{name}");
}
