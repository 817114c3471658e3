//! Scenario tests with a few replicas, run message by message.
//!
//! There is no randomness and no real clock. Each test delivers every message and advances time
//! explicitly.

mod answers;
mod budgets;
mod council;
mod fetching;
mod forked;
mod gate;
mod gossip;
mod harness;
mod inspect;
mod key_rotation;
mod liars;
mod membership;
mod messages;
mod policy;
mod publishing;
mod rekeyed;
mod republishing;
mod retired_keys;
mod room;
mod rounds;
mod statements;
