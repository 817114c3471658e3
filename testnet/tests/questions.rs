//! Search relevance, scored over the whole set of questions. No single question has a required
//! rank, because the ranking would then be overfitted to it.

use std::path::Path;

use dela_testnet::questions::{self, Scores};

use crate::outcome::PROGRAM;

/// 95% of the 182 questions, and all 44 keyword queries. Compare the output of `dela-testnet
/// questions` before and after a change to the search.
const ANSWERED_MIN: usize = 173;
const PLAIN_MIN: usize = 44;

#[test]
fn the_search_answers_natural_language_questions() {
    let Scores { questions, plain, missed } =
        questions::ask_made_up(Path::new(PROGRAM), None).unwrap();

    assert!(questions.answered >= ANSWERED_MIN, "{questions:?}; not answered: {missed:#?}");
    assert!(plain.answered >= PLAIN_MIN, "{plain:?}; not answered: {missed:#?}");
}
