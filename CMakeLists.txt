# Builds libplasmid with Cargo, for FetchContent and add_subdirectory. It defines the same targets
# as find_package(plasmid): plasmid::plasmid is the shared library, and plasmid::static the static
# one.

cmake_minimum_required(VERSION 3.16)
project(plasmid C)
if(CMAKE_SOURCE_DIR STREQUAL PROJECT_SOURCE_DIR)
  message(WARNING "This project installs nothing by itself. Run `make library` and `make install`.")
endif()

find_program(PLASMID_CARGO cargo HINTS "$ENV{HOME}/.cargo/bin" DOC "Rust's build tool")
if(NOT PLASMID_CARGO)
  message(FATAL_ERROR "Building plasmid needs Rust. Install it, or use a prebuilt archive.")
endif()
set(PLASMID_TARGET "" CACHE STRING "Rust's name of the target, if it is not this machine")
set(PLASMID_CARGO_DIR "${CMAKE_CURRENT_BINARY_DIR}/cargo" CACHE PATH "Cargo's target directory")
if(CMAKE_CROSSCOMPILING AND NOT PLASMID_TARGET)
  message(FATAL_ERROR "Set PLASMID_TARGET to Rust's name of the target")
endif()

set(built "${PLASMID_CARGO_DIR}/release")
set(target_option "")
if(PLASMID_TARGET)
  set(built "${PLASMID_CARGO_DIR}/${PLASMID_TARGET}/release")
  set(target_option "--target=${PLASMID_TARGET}")
endif()

# Programs load the shared library by the name that ffi/build.rs sets, so it gets a copy.
set(static "${built}/${CMAKE_STATIC_LIBRARY_PREFIX}plasmid_ffi${CMAKE_STATIC_LIBRARY_SUFFIX}")
set(import "")
set(prune "")
if(WIN32)
  set(original "${built}/plasmid_ffi.dll")
  set(name plasmid_ffi.dll)
  set(import "${built}/libplasmid_ffi.dll.a")
  if(MSVC)
    set(import "${built}/plasmid_ffi.dll.lib")
  endif()
  set(needs ws2_32 ntdll userenv dbghelp)
elseif(APPLE)
  set(original "${built}/libplasmid_ffi.dylib")
  set(name libplasmid.0.1.dylib)
  set(soname "@rpath/${name}")
  set(needs "")
else()
  set(original "${built}/libplasmid_ffi.so")
  set(name libplasmid.so.0.1)
  set(soname "${name}")
  # A thread of the library can outlive its node, so a plugin that contains the code stays loaded.
  set(needs pthread dl -Wl,-z,nodelete)
  set(prune -Wl,--gc-sections)
endif()
set(shared "${CMAKE_CURRENT_BINARY_DIR}/${name}")

# This target always runs, because only Cargo can tell what is out of date. A program can use the
# Zstandard in the static library, so the variable replaces the flags in .cargo/config.toml.
add_custom_target(plasmid_cargo
  COMMAND "${CMAKE_COMMAND}" -E env HOST_CFLAGS=-DWHOLE_ZSTD
    "${PLASMID_CARGO}" rustc --locked --release -p plasmid-ffi --lib ${target_option}
    --crate-type cdylib,staticlib --target-dir "${PLASMID_CARGO_DIR}"
  COMMAND "${CMAKE_COMMAND}" -E copy_if_different "${original}" "${shared}"
  BYPRODUCTS "${static}" "${shared}" ${import}
  WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
  USES_TERMINAL VERBATIM)

add_library(plasmid::plasmid SHARED IMPORTED GLOBAL)
set_target_properties(plasmid::plasmid PROPERTIES
  IMPORTED_LOCATION "${shared}"
  IMPORTED_SONAME "${soname}"
  IMPORTED_IMPLIB "${import}"
  INTERFACE_INCLUDE_DIRECTORIES "${CMAKE_CURRENT_SOURCE_DIR}/include")
add_dependencies(plasmid::plasmid plasmid_cargo)

add_library(plasmid::static STATIC IMPORTED GLOBAL)
set_target_properties(plasmid::static PROPERTIES
  IMPORTED_LOCATION "${static}"
  INTERFACE_COMPILE_DEFINITIONS PLASMID_STATIC
  INTERFACE_INCLUDE_DIRECTORIES "${CMAKE_CURRENT_SOURCE_DIR}/include"
  INTERFACE_LINK_OPTIONS "${prune}"
  INTERFACE_LINK_LIBRARIES "${needs}")
add_dependencies(plasmid::static plasmid_cargo)
