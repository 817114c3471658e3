//! Fuzz target for the properties checked by [`dela_tables::fuzz::table_pieces`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    dela_fuzz::bounded_table(dela_tables::fuzz::table_pieces, data);
});
