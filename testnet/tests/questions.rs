//! Search relevance, scored over the whole set of questions. No single question has a required
//! rank, because the ranking would then be overfitted to it.

use dela_testnet::questions;

/// Of 112 questions and 44 plain words. Whoever changes the search prints both figures
/// before and after (`dela-testnet questions`), and raises these where they have grown.
const ANSWERED_MIN: usize = 95;
const PLAIN_MIN: usize = 42;

#[test]
fn the_search_answers_what_people_ask() {
    let program = std::path::Path::new(env!("CARGO_BIN_EXE_dela-testnet"));
    let scores = questions::ask_made_up(program, None).unwrap();
    let questions::Scores { questions, plain, missed } = scores;
    assert!(
        questions.answered >= ANSWERED_MIN && plain.answered >= PLAIN_MIN,
        "{questions:?}, {plain:?}; not answered: {missed:#?}"
    );
}
