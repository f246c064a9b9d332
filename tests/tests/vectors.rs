//! The library reads, writes and refuses the golden vectors as they say. They are frozen data,
//! which `tests/vectors/README.md` describes.

mod completeness;
mod extensions;
mod files;
mod hosts;
mod json;
mod messages;
mod packets;
mod pushes;
mod sealed;
mod sections;
mod shared;
mod sketches;
mod states;
mod streams;
mod values;
mod written;
