//! `dela note`: reads, writes and answers notes, such as data requests, questions and use cases.

use clap::{Args, Subcommand, ValueEnum};
use dela_protocol::api::{
    ChangeKind, NewNote, NoteList, NoteReport, NoteSummary, NoteView, NoteWarnings,
};
use dela_protocol::dcat::Text;
use dela_protocol::note::{Benefit, NoteKind, RequestState};

use super::publish::parse_text;
use super::withdraw::parse_reason;
use crate::args::{Global, TokenArgs};
use crate::client::Answer;
use crate::error::Error;
use crate::output::{Cut, Left, Output, Right, Table, clean, moment, number, title};

/// Read, write and answer notes: data requests, questions, use cases, lessons and tools
///
/// A note is signed by an agency and is visible on every node. Without a subcommand, lists the
/// unanswered requests and questions.
#[derive(Debug, Args)]
pub(crate) struct NoteArgs {
    #[command(subcommand)]
    subcommand: Option<NoteSubcommand>,
}

#[derive(Debug, Subcommand)]
enum NoteSubcommand {
    List(ListArgs),
    Show(ShowArgs),
    Write(Box<WriteArgs>),
    Edit(EditArgs),
    Answer(AnswerArgs),
    Withdraw(WithdrawArgs),
}

/// The kinds of note that `dela note write` accepts. Answers have their own subcommand.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum NoteKindArg {
    /// A use case: how data was used
    Use,
    /// A request for data that is not published
    Request,
    /// A question to other agencies
    Question,
    /// A lesson learnt: something you tried, and its result
    Lesson,
    /// Software that others can reuse
    Tool,
}

impl NoteKindArg {
    const fn to_api(self) -> NoteKind {
        match self {
            Self::Use => NoteKind::Use,
            Self::Request => NoteKind::Request,
            Self::Question => NoteKind::Question,
            Self::Lesson => NoteKind::Lesson,
            Self::Tool => NoteKind::Tool,
        }
    }
}

/// The states of a data request, as command-line values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum RequestStateArg {
    /// The request is being looked into
    Seen,
    /// The data will be published
    Planned,
    /// The data has been published
    Published,
    /// The data will not be published; the answer's text gives the reason
    Declined,
}

impl RequestStateArg {
    const fn to_api(self) -> RequestState {
        match self {
            Self::Seen => RequestState::Seen,
            Self::Planned => RequestState::Planned,
            Self::Published => RequestState::Published,
            Self::Declined => RequestState::Declined,
        }
    }
}

/// List or search notes, most recently signed first
#[derive(Debug, Args)]
struct ListArgs {
    /// The words to search for
    words: Vec<String>,
    /// Filter by kind of note (can be repeated)
    #[arg(long)]
    kind: Vec<NoteKindArg>,
    /// Filter by subject: an IRI, the id of a dataset, note or agency, or a theme such as ENVI
    #[arg(long, value_name = "ID|IRI|THEME")]
    about: Vec<String>,
    /// Filter by the agency that signed the note: its id or id prefix
    #[arg(long, value_name = "AGENCY")]
    agency: Vec<String>,
    /// Show only requests in this state
    #[arg(long)]
    state: Option<RequestStateArg>,
    /// Show only requests and questions that have no answer yet
    #[arg(long)]
    unanswered: bool,
}

/// Show a note and its answers
#[derive(Debug, Args)]
struct ShowArgs {
    /// The note: its id or id prefix
    #[arg(value_name = "NOTE")]
    note: String,
}

/// Publish a note, signed by your agency
#[derive(Debug, Args)]
struct WriteArgs {
    /// The kind of note
    kind: NoteKindArg,
    /// The title; a suffix such as @sv gives the language
    #[arg(value_name = "TITLE[@LANG]", value_parser = parse_text)]
    title: Text,
    /// Set the text of the note (can be repeated, once per language)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    text: Vec<Text>,
    /// Add a subject: an IRI, an id, or a theme such as ENVI (can be repeated)
    #[arg(long, value_name = "ID|IRI|THEME")]
    about: Vec<String>,
    /// Name the author, if that is not your agency
    #[arg(long, value_name = "NAME")]
    from: Option<String>,
    /// Add a link to further information (can be repeated)
    #[arg(long, value_name = "URL")]
    page: Vec<String>,
    /// State the cost of the work, in money or time
    #[arg(long, value_name = "TEXT")]
    cost: Option<String>,
    /// State the benefit of a use case as a number and a unit, such as '1200 timmar'
    #[arg(long, value_name = "NUMBER UNIT", value_parser = parse_benefit)]
    benefit: Option<Benefit>,
    /// Link to the source code of a tool
    #[arg(long, value_name = "URL")]
    code: Option<String>,
    /// Set the licence of a tool
    #[arg(long)]
    licence: Option<String>,
    /// List similar existing notes and datasets, without publishing the note
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    token: TokenArgs,
}

/// Change one of your agency's notes; whatever you do not name stays
#[derive(Debug, Args)]
struct EditArgs {
    /// The note: its id or id prefix
    #[arg(value_name = "NOTE")]
    note: String,

    /// Replace the title (can be repeated, once per language)
    #[arg(long, value_name = "TITLE[@LANG]", value_parser = parse_text)]
    title: Vec<Text>,

    /// Replace the text (can be repeated, once per language)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    text: Vec<Text>,

    /// Replace the links to further information (can be repeated)
    #[arg(long, value_name = "URL")]
    page: Vec<String>,

    /// Replace the cost of the work
    #[arg(long, value_name = "TEXT")]
    cost: Option<String>,

    /// Replace the state that an answer gives its request
    #[arg(long)]
    state: Option<RequestStateArg>,

    #[command(flatten)]
    token: TokenArgs,
}

/// Answer a request or a question
#[derive(Debug, Args)]
struct AnswerArgs {
    /// The note: its id or id prefix
    #[arg(value_name = "NOTE")]
    note: String,
    /// Set the text of the answer (can be repeated, once per language)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    text: Vec<Text>,
    /// Set the state of the request
    #[arg(long)]
    state: Option<RequestStateArg>,
    /// Link a dataset that has the requested data (can be repeated)
    #[arg(long, value_name = "ID|IRI")]
    dataset: Vec<String>,
    #[command(flatten)]
    token: TokenArgs,
}

/// Withdraw one of your agency's notes
#[derive(Debug, Args)]
struct WithdrawArgs {
    /// The note: its id or id prefix
    #[arg(value_name = "NOTE")]
    note: String,
    /// Give the reason for the withdrawal, which all nodes show
    #[arg(long, value_name = "TEXT", value_parser = parse_reason)]
    reason: String,
    #[command(flatten)]
    token: TokenArgs,
}

/// Parses a number and a unit, such as `1200 timmar`.
fn parse_benefit(text: &str) -> Result<Benefit, String> {
    let parts = text
        .trim()
        .split_once(' ')
        .filter(|(value, _)| value.starts_with(|c: char| c.is_ascii_digit()));
    let (value, unit) = parts.ok_or("expected a number and a unit, such as '1200 timmar'")?;
    let value = value.to_owned();
    let unit = unit.trim().to_owned();
    Ok(Benefit { value, unit, period: None, measured: None })
}

impl NoteArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        match self.subcommand {
            None => list(&[("unanswered", "true")], global, output),
            Some(NoteSubcommand::List(args)) => args.run(global, output),
            Some(NoteSubcommand::Show(args)) => {
                output.json_or(&global.client().note(&args.note)?, show)
            }
            Some(NoteSubcommand::Write(args)) => args.run(global, output),
            Some(NoteSubcommand::Edit(args)) => args.run(global, output),
            Some(NoteSubcommand::Answer(args)) => args.run(global, output),
            Some(NoteSubcommand::Withdraw(args)) => args.run(global, output),
        }
    }
}

impl WithdrawArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let id = client.note(&self.note)?.value.summary.id.to_string();
        output.json_or(&client.withdraw(&id, &self.reason)?, super::publish::show)
    }
}

impl ListArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let words = self.words.join(" ");
        let mut query = Vec::new();
        if !words.is_empty() {
            query.push(("q", words.as_str()));
        }
        query.extend(self.kind.iter().map(|kind| ("kind", kind.to_api().name())));
        query.extend(self.about.iter().map(|about| ("about", about.as_str())));
        query.extend(self.agency.iter().map(|agency| ("agency", agency.as_str())));
        if let Some(state) = self.state {
            query.push(("state", state.to_api().name()));
        }
        if self.unanswered {
            query.push(("unanswered", "true"));
        }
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
            "there are no unanswered requests or questions"
        } else {
            "no notes found"
        });
        output.suggest("`dela note list --kind lesson` shows what others have learnt");
        return Ok(());
    }

    let mut table = Table::new([
        Left("ID"),
        Left("KIND"),
        Left("STATE"),
        Right("ANSWERS"),
        Cut("TITLE"),
        Cut("AGENCY"),
    ]);
    for note in &notes {
        table.row([
            note.id.short(),
            output.enum_label(&note.note, "kind", note.note.kind.name()),
            output.enum_label(note, "state", note.state.map_or("", RequestState::name)),
            number(note.answer_count),
            title(&note.note.title, output.languages(), &note.note.iri),
            note.agency_name.clone(),
        ]);
    }

    output.table(&table)?;
    if next.is_some() {
        output.suggest("there are more notes; narrow the list with words, --kind or --about");
    }
    Ok(())
}

fn show(view: &NoteView, output: &mut Output) -> Result<(), Error> {
    let NoteView { summary, answers, joined } = view;
    let note = &summary.note;
    output.heading(&clean(&title(&note.title, output.languages(), &note.iri)))?;
    show_author_and_text(summary, output)?;
    for subject in &summary.subjects {
        output.field("about", &title(&subject.title, output.languages(), &subject.iri))?;
    }

    let benefit =
        note.benefit.as_ref().map(|benefit| format!("{} {}", benefit.value, benefit.unit));
    output.field("benefit", &benefit.unwrap_or_default())?;
    output.field("cost", note.cost.as_deref().unwrap_or_default())?;
    output.field("code", note.code_repository.as_deref().unwrap_or_default())?;
    let state = summary.state.map_or("", RequestState::name);
    output.field("state", &output.enum_label(summary, "state", state))?;

    for (heading, notes) in [("Answers", answers), ("Also requested by", joined)] {
        if !notes.is_empty() {
            output.line("")?;
            output.heading(heading)?;
        }
        for reply in notes {
            show_author_and_text(reply, output)?;
            let state = reply.note.state.map_or("", RequestState::name);
            output.field("state", &output.enum_label(&reply.note, "state", state))?;
            for dataset in &reply.answered_with {
                output.field("dataset", dataset.id.as_deref().unwrap_or(&dataset.iri))?;
            }
        }
    }
    Ok(())
}

/// Prints a note's author, time and text.
fn show_author_and_text(summary: &NoteSummary, output: &mut Output) -> Result<(), Error> {
    let author = match &summary.note.creator {
        Some(creator) => format!("{creator}, through {}", summary.agency_name),
        None => summary.agency_name.clone(),
    };
    output.field("from", &format!("{author}, {}", moment(summary.signed_at)))?;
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
            ..NewNote::new(self.kind.to_api())
        };
        let answer = global.writing_client(&self.token, output).write_note(&note, self.dry_run)?;
        show_report(&answer, self.dry_run, output)
    }
}

/// Replaces the translations in the languages of `new`. A text without a language replaces the first.
fn replace_texts(old: &mut Vec<Text>, new: Vec<Text>) {
    for text in new {
        let is_replaced = |translation: &&mut Text| {
            text.language.is_none() || translation.language == text.language
        };
        match old.iter_mut().find(is_replaced) {
            Some(translation) => translation.text = text.text,
            None => old.push(text),
        }
    }
}

impl EditArgs {
    fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        let existing = client.note(&self.note)?.value.summary;
        if existing.agency != client.status()?.value.agency {
            return Err(Error::refused(clean(&format!(
                "{} signed that note",
                existing.agency_name
            )))
            .hint("only that agency can change it; `dela note answer` replies to it"));
        }

        let mut note = NewNote::from(existing.note);
        let unedited = note.clone();
        replace_texts(&mut note.title, self.title);
        replace_texts(&mut note.text, self.text);
        if !self.page.is_empty() {
            note.page = self.page;
        }
        note.cost = self.cost.or(note.cost);
        note.state = self.state.map(RequestStateArg::to_api).or(note.state);
        if note == unedited {
            output.suggest("--title, --text, --page, --cost and --state change a note");
        }
        publish_note(&note, &self.token, global, output)
    }
}

impl AnswerArgs {
    fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let note = NewNote {
            text: self.text,
            about: vec![self.note],
            state: self.state.map(RequestStateArg::to_api),
            dataset: self.dataset,
            ..NewNote::new(NoteKind::Answer)
        };
        publish_note(&note, &self.token, global, output)
    }
}

fn publish_note(
    note: &NewNote,
    token: &TokenArgs,
    global: &Global,
    output: &mut Output,
) -> Result<(), Error> {
    let dry_run = false;
    let answer = global.writing_client(token, output).write_note(note, dry_run)?;
    show_report(&answer, dry_run, output)
}

fn show_report(
    answer: &Answer<NoteReport>,
    dry_run: bool,
    output: &mut Output,
) -> Result<(), Error> {
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }
    for warning in answer.extension::<NoteWarnings>().warnings {
        output.warning(&clean(&format!("{}; {}", warning.message, warning.remedy)));
    }

    let report = &answer.value;
    if dry_run {
        output.say("nothing was signed");
    } else {
        output.done(&describe_change(report, output))?;
        output.field("id", &report.id.to_string())?;
    }
    show_similar(report, output)
}

fn describe_change(report: &NoteReport, output: &Output) -> String {
    let kind = output.enum_label(&report.note, "kind", report.note.kind.name());
    let title_or_kind = title(&report.note.title, output.languages(), &kind);
    let name = clean(&title_or_kind);
    if let Some(change) = output.unknown_variant(report, "change") {
        return format!("\"{name}\": {change}");
    }
    match report.change {
        Some(ChangeKind::Changed) => format!("Updated \"{name}\""),
        Some(_) => format!("Signed \"{name}\""),
        None => format!("\"{name}\" was already signed"),
    }
}

fn show_similar(report: &NoteReport, output: &mut Output) -> Result<(), Error> {
    if report.similar.is_empty() && report.datasets.is_empty() {
        return Ok(());
    }
    output.line("")?;
    output.heading("Similar notes and datasets")?;
    for NoteSummary { id, note, .. } in &report.similar {
        output.field(&id.short(), &title(&note.title, output.languages(), &note.iri))?;
    }
    for dataset in &report.datasets {
        output
            .field(&dataset.id.short(), &title(&dataset.title, output.languages(), &dataset.iri))?;
    }
    Ok(())
}
