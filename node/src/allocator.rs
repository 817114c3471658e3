//! The global memory allocator (mimalloc) for every program that runs a node.
//!
//! An import briefly uses a few hundred megabytes, on a short-lived thread. The system allocator
//! would keep that memory: glibc gives each thread its own arena, and only releases memory at the
//! end of an arena. mimalloc releases any free memory within a second.
//!
//! Invariant: the allocator is set here and not in `main.rs`, so that `delad` and testnet nodes
//! have the same memory use.

use mimalloc::MiMalloc;

#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;
