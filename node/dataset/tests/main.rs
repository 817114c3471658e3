//! Tests of the state machine alone.

mod model;
mod rules;
