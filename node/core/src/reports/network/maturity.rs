//! Maps the report's figures to the questions of the EU's Open Data Maturity report.

use dela_catalogue::language::{Language, Words, words};
use dela_protocol::api::{MaturityEvidence, MaturityQuestion, ReportSection};

const EDITION: &str = "Open Data Maturity 2025";
const CAVEAT: Words = words(
    "Frågorna gäller ett land och dess nationella portal, medan siffrorna gäller nätverkets medlemmar. De är underlag för svar och ger ingen poäng. Frågorna återges i sammandrag.",
    "The questions concern a country and its national portal, whereas the figures cover the network's members. They are evidence for answers, and give no score. The questions are paraphrased.",
);

pub(super) fn evidence(sections: &[ReportSection], language: Language) -> MaturityEvidence {
    let lines = include_str!("maturity.tsv").lines();
    let questions = lines.filter_map(|line| read_question(line, sections, language));
    let has_evidence =
        |question: &MaturityQuestion| !question.figures.is_empty() || question.page.is_some();

    let mut evidence = MaturityEvidence::default();
    evidence.edition = EDITION.into();
    evidence.caveat = CAVEAT.text(language).into();
    (evidence.questions, evidence.unanswered) = questions.partition(has_evidence);
    evidence
}

/// Reads one line of `maturity.tsv`, and adds the report's figures that answer its question.
fn read_question(
    line: &'static str,
    sections: &[ReportSection],
    language: Language,
) -> Option<MaturityQuestion> {
    let [number, figure_names, page, swedish, english] = *line.split('\t').collect::<Vec<_>>()
    else {
        return None;
    };
    let mut question = MaturityQuestion::default();
    question.number = number.into();
    question.subject = words(swedish, english).text(language).into();

    let is_evidence = |figure_name: &str| figure_names.split(' ').any(|name| name == figure_name);
    let figures = sections.iter().flat_map(|section| &section.figures);
    question.figures = figures.filter(|figure| is_evidence(&figure.name)).cloned().collect();
    question.page = (!page.is_empty()).then(|| page.to_owned());
    Some(question)
}
