//! Maps the report's figures to the questions of the EU's Open Data Maturity report.

use dela_catalogue::language::{Language, Words, words};
use dela_protocol::api::{MaturityEvidence, MaturityQuestion, ReportSection};

const EDITION: &str = "Open Data Maturity 2025";
const CAVEAT: Words = words(
    "Frågorna gäller ett land och dess nationella portal, medan siffrorna gäller nätverkets medlemmar. De är underlag för svar och ger ingen poäng. Frågorna återges i sammandrag.",
    "The questions concern a country and its national portal, whereas the figures cover the network's members. They are evidence for answers, and give no score. The questions are paraphrased.",
);

pub(super) fn evidence(sections: &[ReportSection], language: Language) -> MaturityEvidence {
    let question = |line: &'static str| {
        // A line has the question's number, the names of the figures that answer it, an optional
        // page, and its subject in both languages.
        let [number, names, page, swedish, english] = *line.split('\t').collect::<Vec<_>>() else {
            return None;
        };
        let mut question = MaturityQuestion::default();
        question.number = number.into();
        question.subject = words(swedish, english).text(language).into();

        let is_evidence = |figure_name: &str| names.split(' ').any(|name| name == figure_name);
        let figures = sections.iter().flat_map(|section| &section.figures);
        question.figures = figures.filter(|figure| is_evidence(&figure.name)).cloned().collect();
        question.page = (!page.is_empty()).then(|| page.to_owned());
        Some(question)
    };

    let mut evidence = MaturityEvidence::default();
    evidence.edition = EDITION.into();
    evidence.caveat = CAVEAT.text(language).into();
    let questions = include_str!("maturity.tsv").lines().filter_map(question);
    (evidence.questions, evidence.unanswered) =
        questions.partition(|question| !question.figures.is_empty() || question.page.is_some());
    evidence
}
