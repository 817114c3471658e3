//! Benchmarks of file replicas: the speed of a transfer, the bytes that move when agencies come and
//! go, the cost of idle nodes, and the cost of the planner in a large federation.

pub(super) mod idle;
pub(super) mod movement;
mod nodes;
mod plain_http;
pub(super) mod planner;
mod planners;
mod probe;
mod projection;
mod seed;
pub(super) mod transfer;
