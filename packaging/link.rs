//! The build script of the packages whose programs contain a whole node.
//!
//! Development builds are linked at a fixed address. The tests start thousands of processes, and
//! each would otherwise begin by relocating a very large program. Release builds keep address
//! randomisation.

#![expect(clippy::print_stdout, reason = "Cargo reads its instructions there")]

use std::env;

fn main() {
    // Without any such line, Cargo runs the script again after every edit in the package.
    println!("cargo::rerun-if-env-changed=PROFILE");

    let is_development = env::var("PROFILE").is_ok_and(|profile| profile == "debug");
    let is_linux = env::var("TARGET").is_ok_and(|target| target.ends_with("-linux-gnu"));
    if is_development && is_linux {
        println!("cargo::rustc-link-arg=-no-pie");
    }
}
