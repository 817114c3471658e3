//! Search relevance, scored over the whole set of questions. No single question has a required
//! rank, because the ranking would then be overfitted to it.

use dela_testnet::questions;

/// 95% of the 182 questions, and all 44 keyword queries. Compare the output of `dela-testnet
/// questions` before and after a change to the search.
const ANSWERED_MIN: usize = 173;
const PLAIN_MIN: usize = 44;

#[test]
fn the_search_answers_natural_language_questions() {
    let program = std::path::Path::new(env!("CARGO_BIN_EXE_dela-testnet"));
    let scores = questions::ask_made_up(program, None).unwrap();
    let questions::Scores { questions, plain, missed } = scores;
    assert!(
        questions.answered >= ANSWERED_MIN && plain.answered >= PLAIN_MIN,
        "{questions:?}, {plain:?}; not answered: {missed:#?}"
    );
}
