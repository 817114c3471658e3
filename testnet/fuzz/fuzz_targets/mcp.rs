//! Fuzz target for the properties checked by [`dela_node::fuzz::mcp`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    dela_fuzz::bounded(dela_node::fuzz::mcp, data);
});
