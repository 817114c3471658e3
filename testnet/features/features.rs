//! An empty package that keeps Cargo from compiling dependencies again.
//!
//! Cargo resolves features for the selected packages only, so each `-p` would get a build of its own.
//! `scripts/test` also selects this package, which depends on everything but has nothing to build.
