//! Fuzz target for the properties checked by [`dela_protocol::fuzz::removals`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    dela_fuzz::bounded(dela_protocol::fuzz::removals, data);
});
