//! Fuzz target for the properties checked by [`dela_tables::fuzz::table_redaction`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    dela_fuzz::bounded_table(dela_tables::fuzz::table_redaction, data);
});
