//! Sets the addon's linker flags.
//!
//! On Linux, `nodelete` keeps the addon loaded until the process exits. Otherwise Node.js unloads
//! it when the last `Worker` that uses it ends, while its threads and finalisers can still run. On
//! other platforms, `keep_loaded` in `src/sys.rs` does the same.
//!
//! With the GNU toolchain for Windows, napi-rs demands a `libnode.dll` in `LIBNODE_PATH`. The addon
//! looks Node-API up at run time and needs nothing from it, so an empty archive will do:
//! `printf '!<arch>\n' > libnode.dll`.

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    match std::env::var("CARGO_CFG_TARGET_OS").as_deref() {
        Ok("linux") => println!("cargo:rustc-cdylib-link-arg=-Wl,-z,nodelete"),
        // The Node-API symbols are in the `node` executable, so they are resolved at load time.
        Ok("macos") => println!("cargo:rustc-cdylib-link-arg=-Wl,-undefined,dynamic_lookup"),
        // In WebAssembly, JavaScript finds the addon's callbacks in the function table.
        Ok("unknown") => println!("cargo:rustc-cdylib-link-arg=--export-table"),
        _ => {}
    }
}
