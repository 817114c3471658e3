//! `dela note`.

use clap::{Args, Subcommand, ValueEnum};
use dela_protocol::api::{
    ChangeKind, NewNote, NoteList, NoteReport, NoteSummary, NoteView, NoteWarnings,
};
use dela_protocol::dcat::Text;
use dela_protocol::note::{Benefit, NoteKind, RequestState};

use super::publish::parse_text;
use super::withdraw::parse_reason;
use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Column, Output, Table, clean, moment, number, title};

/// What people know about data: read it, write it, answer
///
/// Without a further word, lists what waits for an answer.
#[derive(Debug, Args)]
#[command(after_help = "\
Example:
  dela note write lesson 'Så valde vi CC0' --text 'Juristen frågade, och vi svarade.' --cost 'två dagar'
  dela note answer 3fa4b21c --state published --dataset 44444444")]
pub(crate) struct NoteArgs {
    #[command(subcommand)]
    what: Option<What>,
}

#[derive(Debug, Subcommand)]
enum What {
    List(ListArgs),
    Show(ShowArgs),
    Write(Box<WriteArgs>),
    Answer(AnswerArgs),
    Withdraw(WithdrawArgs),
}

/// What a note that is written can be; answers have a command of their own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Kind {
    /// What data were used for
    Use,
    /// Data that are missing
    Request,
    /// Something you want to know
    Question,
    /// What you tried, and what came of it
    Lesson,
    /// Code that others can use
    Tool,
}

impl Kind {
    const fn of_note(self) -> NoteKind {
        match self {
            Self::Use => NoteKind::Use,
            Self::Request => NoteKind::Request,
            Self::Question => NoteKind::Question,
            Self::Lesson => NoteKind::Lesson,
            Self::Tool => NoteKind::Tool,
        }
    }
}

/// What becomes of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum State {
    /// You look into it
    Seen,
    /// You will publish the data
    Planned,
    /// The data are published
    Published,
    /// You will not; --text says why
    Declined,
}

impl State {
    const fn of_request(self) -> RequestState {
        match self {
            Self::Seen => RequestState::Seen,
            Self::Planned => RequestState::Planned,
            Self::Published => RequestState::Published,
            Self::Declined => RequestState::Declined,
        }
    }
}

/// List notes, the last signed first
#[derive(Debug, Args)]
struct ListArgs {
    /// Words to search for
    words: Vec<String>,
    /// Only notes of a kind (can be repeated)
    #[arg(long)]
    kind: Vec<Kind>,
    /// Only about this: an IRI, the id of a dataset, a note or an agency, or a theme such as ENVI
    #[arg(long, value_name = "ID|IRI|THEME")]
    about: Vec<String>,
    /// Only those that an agency signed, by its id or the beginning of it
    #[arg(long, value_name = "AGENCY")]
    agency: Vec<String>,
    /// Only requests that have come so far
    #[arg(long)]
    state: Option<State>,
    /// Only requests and questions that wait for a first word
    #[arg(long)]
    unanswered: bool,
}

/// Show one note, with the answers to it
#[derive(Debug, Args)]
struct ShowArgs {
    /// Its id, or the beginning of it
    #[arg(value_name = "NOTE")]
    note: String,
}

/// Sign something that the agency knows, or wants to know
#[derive(Debug, Args)]
struct WriteArgs {
    /// What it is
    kind: Kind,
    /// Its title; @sv at the end says the language
    #[arg(value_name = "TITLE[@LANG]", value_parser = parse_text)]
    title: Text,
    /// What it says (can be repeated in another language)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    text: Vec<Text>,
    /// What it is about: an IRI, an id, or a theme such as ENVI (can be repeated)
    #[arg(long, value_name = "ID|IRI|THEME")]
    about: Vec<String>,
    /// Who it comes from, where that is not the agency
    #[arg(long, value_name = "NAME")]
    from: Option<String>,
    /// Where more can be read (can be repeated)
    #[arg(long, value_name = "URL")]
    page: Vec<String>,
    /// What it cost, in money or time
    #[arg(long, value_name = "TEXT")]
    cost: Option<String>,
    /// What a use has brought: a number and its unit
    #[arg(long, value_name = "NUMBER UNIT", value_parser = parse_benefit)]
    benefit: Option<Benefit>,
    /// Where the code of a tool is
    #[arg(long, value_name = "URL")]
    code: Option<String>,
    /// The licence of a tool
    #[arg(long)]
    licence: Option<String>,
    /// Only tell what there is already
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    token: TokenArgs,
}

/// Answer a request or a question
#[derive(Debug, Args)]
struct AnswerArgs {
    /// Its id, or the beginning of it
    #[arg(value_name = "NOTE")]
    note: String,
    /// What you say (can be repeated in another language)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    text: Vec<Text>,
    /// What becomes of the request
    #[arg(long)]
    state: Option<State>,
    /// The dataset that has what was asked for (can be repeated)
    #[arg(long, value_name = "ID|IRI")]
    dataset: Vec<String>,
    #[command(flatten)]
    token: TokenArgs,
}

/// Withdraw a note of the agency
#[derive(Debug, Args)]
struct WithdrawArgs {
    /// Its id, or the beginning of it
    #[arg(value_name = "NOTE")]
    note: String,
    /// Why, in a sentence that all nodes show
    #[arg(long, value_name = "TEXT", value_parser = parse_reason)]
    reason: String,
    #[command(flatten)]
    token: TokenArgs,
}

/// Reads `1200 timmar`.
fn parse_benefit(text: &str) -> Result<Benefit, String> {
    let parts = text
        .trim()
        .split_once(' ')
        .filter(|(value, _)| value.starts_with(|c: char| c.is_ascii_digit()));
    let (value, unit) = parts.ok_or("write a number and its unit, like '1200 timmar'")?;
    let (value, unit) = (value.to_owned(), unit.trim().to_owned());
    Ok(Benefit { value, unit, period: None, measured: None })
}

impl NoteArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        match self.what {
            None => list(&[("unanswered", "true")], global, output),
            Some(What::List(args)) => args.run(global, output),
            Some(What::Show(args)) => {
                let answer = global.client().note(&args.note)?;
                if output.is_json() {
                    return Ok(output.json(&answer.json)?);
                }
                show(&answer.value, output)
            }
            Some(What::Write(args)) => args.run(global, output),
            Some(What::Answer(args)) => args.run(global, output),
            Some(What::Withdraw(args)) => args.run(global, output),
        }
    }
}

impl WithdrawArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let id = client.note(&self.note)?.value.summary.id.to_string();
        let answer = client.withdraw(&id, &self.reason)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        super::publish::show(&answer.value, output)
    }
}

impl ListArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let words = self.words.join(" ");
        let mut query = Vec::new();
        if !words.is_empty() {
            query.push(("q", words.as_str()));
        }
        query.extend(self.kind.iter().map(|kind| ("kind", kind.of_note().name())));
        query.extend(self.about.iter().map(|about| ("about", about.as_str())));
        query.extend(self.agency.iter().map(|agency| ("agency", agency.as_str())));
        query.extend(self.state.map(|state| ("state", state.of_request().name())));
        query.extend(self.unanswered.then_some(("unanswered", "true")));
        list(&query, global, output)
    }
}

fn list(query: &[(&str, &str)], global: &Global, output: &mut Output) -> Result<(), Error> {
    let answer = global.client().notes(query)?;
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }
    let NoteList { notes, next, .. } = answer.value;
    if notes.is_empty() {
        output.say(if query == [("unanswered", "true")] {
            "nobody waits for an answer"
        } else {
            "no notes"
        });
        output.suggest("`dela note list --kind lesson` shows what others have learnt");
        return Ok(());
    }
    let mut table = Table::new([
        Column::Left("ID"),
        Column::Left("KIND"),
        Column::Left("STATE"),
        Column::Right("ANSWERS"),
        Column::Cut("TITLE"),
        Column::Cut("AGENCY"),
    ]);
    for note in &notes {
        table.row([
            note.id.short(),
            output.label(&note.note, "kind", note.note.kind.name()),
            output.label(note, "state", note.state.map_or("", RequestState::name)),
            number(note.answer_count),
            title(&note.note.title, output.languages(), &note.note.iri),
            note.agency_name.clone(),
        ]);
    }
    output.table(&table)?;
    if next.is_some() {
        output.suggest("there are more: add words, --kind or --about");
    }
    Ok(())
}

fn show(view: &NoteView, output: &mut Output) -> Result<(), Error> {
    let NoteView { summary, answers, joined } = view;
    let note = &summary.note;
    output.heading(&clean(&title(&note.title, output.languages(), &note.iri)))?;
    body(summary, output)?;
    for subject in &summary.subjects {
        output.field("about", &title(&subject.title, output.languages(), &subject.iri))?;
    }
    let benefit =
        note.benefit.as_ref().map(|benefit| format!("{} {}", benefit.value, benefit.unit));
    output.field("benefit", &benefit.unwrap_or_default())?;
    output.field("cost", note.cost.as_deref().unwrap_or_default())?;
    output.field("code", note.code_repository.as_deref().unwrap_or_default())?;
    let state = summary.state.map_or("", RequestState::name);
    output.field("state", &output.label(summary, "state", state))?;
    for (heading, notes) in [("Answers", answers), ("Waiting for the same", joined)] {
        if !notes.is_empty() {
            output.line("")?;
            output.heading(heading)?;
        }
        for one in notes {
            body(one, output)?;
            let state = one.note.state.map_or("", RequestState::name);
            output.field("state", &output.label(&one.note, "state", state))?;
            for dataset in &one.answered_with {
                output.field("dataset", dataset.id.as_deref().unwrap_or(&dataset.iri))?;
            }
        }
    }
    Ok(())
}

/// Shows who says something, and what.
fn body(summary: &NoteSummary, output: &mut Output) -> Result<(), Error> {
    let through = match &summary.note.creator {
        Some(creator) => format!("{creator}, through {}", summary.agency_name),
        None => summary.agency_name.clone(),
    };
    output.field("from", &format!("{through}, {}", moment(summary.signed_at)))?;
    let text = title(&summary.note.text, output.languages(), "");
    if !text.is_empty() {
        output.prose(&clean(&text))?;
    }
    Ok(())
}

impl WriteArgs {
    fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let note = NewNote {
            title: vec![self.title],
            text: self.text,
            about: self.about,
            creator: self.from,
            page: self.page,
            cost: self.cost,
            benefit: self.benefit,
            code_repository: self.code,
            licence: self.licence,
            ..NewNote::new(self.kind.of_note())
        };
        send(&note, self.dry_run, &self.token, global, output)
    }
}

impl AnswerArgs {
    fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let note = NewNote {
            text: self.text,
            about: vec![self.note],
            state: self.state.map(State::of_request),
            dataset: self.dataset,
            ..NewNote::new(NoteKind::Answer)
        };
        send(&note, false, &self.token, global, output)
    }
}

fn send(
    note: &NewNote,
    dry_run: bool,
    token: &TokenArgs,
    global: &Global,
    output: &mut Output,
) -> Result<(), Error> {
    let answer = global.writing_client(token, output).write_note(note, dry_run)?;
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }
    let unknown_change = output.unknown(&answer.value, "change");
    let warnings = answer.extension::<NoteWarnings>().warnings;
    let NoteReport { id, note, change, similar, datasets } = answer.value;
    for warning in &warnings {
        output.warning(&clean(&format!("{}; {}", warning.message, warning.remedy)));
    }
    if dry_run {
        output.say("nothing was signed");
    } else {
        let kind = output.label(&note, "kind", note.kind.name());
        let name = title(&note.title, output.languages(), &kind);
        let unknown = unknown_change.map(|change| format!("\"{}\": {change}", clean(&name)));
        output.done(&unknown.unwrap_or_else(|| match change {
            Some(ChangeKind::Changed) => format!("Changed \"{}\"", clean(&name)),
            Some(_) => format!("Signed \"{}\"", clean(&name)),
            None => format!("\"{}\" was signed already", clean(&name)),
        }))?;
        output.field("id", &id.to_string())?;
    }
    if !similar.is_empty() || !datasets.is_empty() {
        output.line("")?;
        output.heading("There already")?;
    }
    for one in &similar {
        output
            .field(&one.id.short(), &title(&one.note.title, output.languages(), &one.note.iri))?;
    }
    for one in &datasets {
        output.field(&one.id.short(), &title(&one.title, output.languages(), &one.iri))?;
    }
    Ok(())
}
