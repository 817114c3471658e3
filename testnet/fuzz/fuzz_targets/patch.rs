//! Fuzz target for the properties checked by [`dela_catalogue::fuzz::patch`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    dela_fuzz::bounded(dela_catalogue::fuzz::patch, data);
});
