//! The questions that a held edition raises, which staff can answer where it is listed.
//!
//! Invariant: no answer is preselected. An edition with any other concern needs the full review.

use dela_catalogue::language::{Words, words};
use dela_core::publish::grouping::read_period;
use dela_core::publish::{Answers, HeldEdition, PublishError, Question};
use maud::{Html, html};

use crate::admin::AdminUi;
use crate::admin::auth::Fields;

const PUBLISH: Words = words("Publicera med de här svaren", "Publish with these answers");
const PUBLISH_PART: Words =
    words("Publicera som en del av tabellen", "Publish as a part of the table");
const ALWAYS: Words = words(
    "Gör likadant med datamängdens senare perioder",
    "Do the same with this dataset's later periods",
);
const WHAT_IS_IT: Words = words("Vad är filen?", "What is the file?");
const REPLACES: Words = words("Den ersätter {}", "It replaces {}");
const ADDS: Words =
    words("Den har andra rader för samma period", "It has other rows for the same period");
const IS_PARTIAL: Words =
    words("En del av {}. Läsarna får veta det.", "A part of {}. Readers will be told so.");
const IS_WHOLE: Words = words("Hela {}", "The whole of {}");
const PERIOD: Words = words(
    "Vilken period gäller filen? Till exempel 2025-03 eller 2025.",
    "Which period does the file cover? For example 2025-03 or 2025.",
);
const SAME_COLUMN: Words = words("Kolumnen ”{}” är", "The column “{}” is");
const CHOOSE: Words = words("Välj", "Choose");
const NEW_COLUMN: Words = words("en ny kolumn", "a new column");
const SAME_AS: Words = words("samma som ”{}”", "the same as “{}”");
const TOTAL: Words = words("Är den sista raden en summa?", "Is the last row a total?");
const IS_TOTAL: Words = words(
    "Ja. Utelämna den i tabellens alla filer.",
    "Yes. Leave it out in all the table's files.",
);
const IS_DATA: Words = words("Nej, den är en vanlig rad", "No, it is an ordinary row");

/// The field that makes the decision on a closed period hold for later ones.
pub(super) const ALWAYS_FIELD: &str = "always";

/// The start of the field for a new column. Its heading follows.
const COLUMN_FIELD: &str = "column:";

/// Shows the fields of the questions, and the button that publishes.
pub(super) fn form(ui: &AdminUi<'_>, held: &HeldEdition) -> Html {
    let questions = held.questions();
    let id = held.id();
    let text_naming = |words: Words, name: &str| ui.text(words).replace("{}", name);

    html! {
        @for (number, question) in questions.iter().enumerate() {
            @let id = format!("answer-{id}-{number}");
            @match question {
                Question::Replaces(other) => (radio_buttons(&id, "place", ui.text(WHAT_IS_IT), &[
                    (format!("replaces:{other}"), text_naming(REPLACES, other)),
                    ("whole".to_owned(), ui.text(ADDS).to_owned()),
                ])),
                Question::IsWhole(period) => (radio_buttons(&id, "extent", ui.text(WHAT_IS_IT), &[
                    ("partial".to_owned(), text_naming(IS_PARTIAL, period)),
                    ("whole".to_owned(), text_naming(IS_WHOLE, period)),
                ])),
                Question::Period => div.field {
                    label for=(id) { (ui.text(PERIOD)) }
                    input id=(id) name="period" size="24" required;
                },
                Question::SameColumn { heading, known } => div.field {
                    label for=(id) { (text_naming(SAME_COLUMN, heading)) }
                    select id=(id) name={ (COLUMN_FIELD) (heading) } required {
                        option value="" { (ui.text(CHOOSE)) }
                        @for name in known { option value={ "same:" (name) } { (text_naming(SAME_AS, name)) } }
                        option value="new" { (ui.text(NEW_COLUMN)) }
                    }
                },
                Question::Total => (radio_buttons(&id, "total", ui.text(TOTAL), &[
                    ("yes".to_owned(), ui.text(IS_TOTAL).to_owned()),
                    ("no".to_owned(), ui.text(IS_DATA).to_owned()),
                ])),
                Question::ClosedPeriod => (ui.checkbox(&id, ALWAYS_FIELD, ALWAYS, false)),
            }
        }
        @if !questions.is_empty() {
            p {
                button.button type="submit" formaction=(ui.path("/share/held/accept")) {
                    (ui.text(if held.closed_file.is_some() { PUBLISH_PART } else { PUBLISH }))
                    span.hidden { " " (held.name) }
                }
            }
        }
    }
}

fn radio_buttons(id: &str, field: &str, legend: &str, options: &[(String, String)]) -> Html {
    html! {
        fieldset.field {
            legend { (legend) }
            @for (number, (value, label)) in options.iter().enumerate() {
                div.choice {
                    input id={ (id) "-" (number) } type="radio" name=(field) value=(value) required;
                    label for={ (id) "-" (number) } { (label) }
                }
            }
        }
    }
}

/// Reads the answers in a form.
pub(super) fn read(fields: &Fields) -> Result<Answers, PublishError> {
    let mut answers = Answers::default();
    answers.replaces = fields.value("place").strip_prefix("replaces:").map(str::to_owned);
    answers.period.is_whole = [fields.value("place"), fields.value("extent")].contains(&"whole");
    answers.period.period =
        fields.sent("period").map(|period| read_period(period.trim())).transpose()?;
    answers.ends_with_total = fields.value("total") == "yes";

    for (name, value) in fields.pairs() {
        if let Some(heading) = name.strip_prefix(COLUMN_FIELD)
            && let Some(existing) = value.strip_prefix("same:")
        {
            answers.same_columns.push((existing.to_owned(), heading.to_owned()));
        }
    }
    Ok(answers)
}
