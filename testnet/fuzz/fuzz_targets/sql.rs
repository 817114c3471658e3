//! Fuzz target for the properties checked by [`dela_sql::fuzz::sql`].
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    dela_fuzz::bounded(dela_sql::fuzz::sql, data);
});
