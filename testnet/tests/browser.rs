//! End-to-end tests of the web UI in a real browser: user journeys, accessibility and security.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

mod accessibility;
mod combined;
mod driver;
mod first_run;
mod forms;
mod governing;
mod grouping;
mod hostile;
mod joining;
mod journey;
mod page;
mod phone_tables;
mod pictures;
mod quoting;
mod redaction;
mod replicas;
mod resident;
mod site;
