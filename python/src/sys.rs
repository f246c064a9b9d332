//! The methods of `_News` that wake an event loop. They differ between platforms, and only
//! `../python/plasmid/_sys.py` calls them.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;
