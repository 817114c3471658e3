//! A sample federation of fictional agencies, with one node process for each.

use std::io::Write as _;

pub mod cluster;
pub mod node;
pub mod sample;
pub mod up;

/// Tells the person at the keyboard something that is not data.
#[doc(hidden)]
#[expect(clippy::print_stderr, reason = "talk goes to stderr, and this is where it is said")]
pub fn say(text: &str) {
    eprintln!("{text}");
}

/// Prints data on stdout. Who reads it may have read enough; that ends nothing.
#[doc(hidden)]
pub fn print(text: &str) {
    drop(writeln!(std::io::stdout(), "{text}"));
}
