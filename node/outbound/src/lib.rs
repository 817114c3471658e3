//! The outbound HTTP policy of a node and its client.
