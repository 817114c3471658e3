//! Reports that combine several services: health, notifications, replicas, the annual report,
//! the network's report, suggestions and time series.
//!
//! This is the top layer of the crate. It returns plain data and knows nothing about HTTP or HTML.

pub mod annual;
pub mod health;
pub mod network;
pub mod notices;
pub mod replicas;
pub mod suggestions;
pub mod trend;
