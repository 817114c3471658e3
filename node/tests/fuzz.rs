//! Runs every file in the fuzzing corpora through its fuzz target.

#[path = "../../testnet/fuzz/replay.rs"]
mod corpora;

#[test]
fn every_corpus_file_passes_its_target() {
    corpora::replay("testnet/fuzz", dela_node::fuzz::TARGETS);
}
