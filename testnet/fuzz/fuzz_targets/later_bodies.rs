//! Fuzz target for the properties checked by [`dela_protocol::fuzz::later_bodies`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    dela_fuzz::bounded(dela_protocol::fuzz::later_bodies, data);
});
