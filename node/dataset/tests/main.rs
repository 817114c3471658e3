//! Tests of the state machine alone.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

mod closing;
mod model;
mod rules;
