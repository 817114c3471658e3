//! Terminal output: data goes to stdout and messages go to stderr.
//!
//! Invariant: stdout holds only data, so that it can be piped. No information is conveyed by colour
//! alone. A closed pipe ends the program successfully.

mod findings;
mod json;
mod list;
pub(crate) mod pages;
mod table;
mod terminal;
mod text;

use std::io::{self, BufRead as _, BufReader, IsTerminal as _, Read, Write as _};
use std::path::Path;
use std::time::Duration;
use std::{env, fs};

use anstream::{AutoStream, ColorChoice};
use anstyle::{AnsiColor, Style};
pub(crate) use findings::Verdict;
use indicatif::{ProgressBar, ProgressStyle};
pub(crate) use json::escape as escape_json;
pub(crate) use list::ListFormat;
use serde::Serialize;
pub(crate) use table::Column::{Cut, Left, Right};
pub(crate) use table::Table;
pub(crate) use terminal::Terminal;
pub(crate) use text::{
    bytes, clean, count, localised, moment, number, position, quota, shell_word, shorten, title,
    width, wrap,
};

use crate::args::{Color, Global};
use crate::client::{Answer, UnknownValueLog};

/// The maximum width of wrapped prose, because longer lines are hard to read.
const PROSE_COLUMNS_MAX: usize = 100;

const BOLD: Style = Style::new().bold();
const DIM: Style = Style::new().dimmed();
const GREEN: Style = AnsiColor::Green.on_default().bold();
const YELLOW: Style = AnsiColor::Yellow.on_default().bold();
const RED: Style = AnsiColor::Red.on_default().bold();
const CYAN: Style = AnsiColor::Cyan.on_default().bold();

/// The output streams, and the settings for formatting their content.
#[expect(clippy::struct_excessive_bools, reason = "they are independent settings")]
pub(crate) struct Output {
    stdout: AutoStream<io::Stdout>,
    stderr: AutoStream<io::Stderr>,
    json: bool,
    json_errors: bool,
    list: Option<ListFormat>,
    quiet: bool,
    stdout_is_terminal: bool,
    columns: Option<usize>,
    languages: [&'static str; 2],
    unknown: UnknownValueLog,
}

impl Output {
    pub(crate) fn new(global: &Global) -> Self {
        let color = match global.color {
            Color::Auto => ColorChoice::Auto,
            Color::Always => ColorChoice::Always,
            Color::Never => ColorChoice::Never,
        };
        let stdout_is_terminal = io::stdout().is_terminal();
        let columns = terminal_size::terminal_size_of(io::stdout())
            .map(|(terminal_size::Width(columns), _)| usize::from(columns));
        Self {
            stdout: AutoStream::new(io::stdout(), color),
            stderr: AutoStream::new(io::stderr(), color),
            json: global.json || global.list.is_some(),
            list: global.list,
            json_errors: global.json_errors,
            quiet: global.quiet,
            stdout_is_terminal,
            columns: if stdout_is_terminal { columns } else { None },
            languages: languages_of_locale(),
            unknown: global.unknown.clone(),
        }
    }

    /// Returns whether a list is printed as CSV or JSON Lines.
    pub(crate) const fn is_list(&self) -> bool {
        self.list.is_some()
    }

    /// Returns whether the output is the node's JSON, or a list that is made from it.
    pub(crate) const fn is_json(&self) -> bool {
        self.json
    }

    /// Returns whether stdout is a terminal.
    pub(crate) const fn is_terminal(&self) -> bool {
        self.stdout_is_terminal
    }

    /// Returns the user's preferred language: `sv` or `en`.
    pub(crate) fn language(&self) -> &'static str {
        self.languages.first().copied().unwrap_or("en")
    }

    /// Returns the `language` parameter for requests, or `None` for English, the node's default.
    pub(crate) fn request_language(&self) -> Option<&'static str> {
        Some(self.language()).filter(|language| *language != "en")
    }

    /// Returns the languages for titles and other texts, in order of preference.
    pub(crate) const fn languages(&self) -> &[&'static str] {
        &self.languages
    }

    /// Returns the node's own value, marked as unknown, if the enum `field` of `object` holds a
    /// placeholder. Code that shows an enum of a response must call this or [`Self::enum_label`].
    pub(crate) fn unknown_variant(&self, object: &impl Serialize, field: &str) -> Option<String> {
        self.unknown.find(object, field).map(|value| format!("\"{}\" (unknown)", clean(&value)))
    }

    /// Returns the text to show for the enum `field` of `object`: `known`, unless the node sent
    /// a value that this version does not know.
    pub(crate) fn enum_label(&self, object: &impl Serialize, field: &str, known: &str) -> String {
        self.unknown_variant(object, field).unwrap_or_else(|| known.to_owned())
    }

    /// Warns once about the unknown enum values in the responses so far. JSON output contains them
    /// unchanged, and needs no warning.
    pub(crate) fn warn_of_unknown_values(&mut self) {
        let unknown_values = self.unknown.take();
        if self.json {
            return;
        }

        let Some((field, value)) = unknown_values.first() else { return };
        let more = match unknown_values.len() - 1 {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        self.warning(&format!(
            "the node sent a value that this version of dela does not know: {field} \
             \"{value}\"{more}"
        ));
        self.suggest("upgrade dela, or use `--json` to see the response as it is");
    }

    /// Prints the node's JSON, indented on a terminal and otherwise in its original layout.
    pub(crate) fn json(&mut self, json: &str) -> io::Result<()> {
        if let Some(format) = self.list {
            self.print_list(json, format)
        } else if self.stdout_is_terminal {
            writeln!(self.stdout, "{}", json::pretty_print(json))
        } else {
            writeln!(self.stdout, "{}", json::escape(json.trim_end()))
        }
    }

    /// Prints a response's JSON with `--json`, and otherwise calls `show` with its value.
    pub(crate) fn json_or<T, E: From<io::Error>>(
        &mut self,
        answer: &Answer<T>,
        show: impl FnOnce(&T, &mut Self) -> Result<(), E>,
    ) -> Result<(), E> {
        if self.json { Ok(self.json(&answer.json)?) } else { show(&answer.value, self) }
    }

    /// Prints `json` with `--json`, and otherwise a success message.
    pub(crate) fn json_or_done(&mut self, json: &str, message: &str) -> io::Result<()> {
        if self.json { self.json(json) } else { self.done(message) }
    }

    /// Prints JSON on one line and flushes it, for JSON Lines output.
    pub(crate) fn json_line(&mut self, json: &str) -> io::Result<()> {
        // JSON has raw line breaks only as white space, so replacing them keeps its value.
        writeln!(self.stdout, "{}", json::escape(&json.replace(['\n', '\r'], " ")))?;
        self.stdout.flush()
    }

    /// Prints JSON Lines as they arrive.
    pub(crate) fn json_lines(&mut self, body: impl Read) -> io::Result<()> {
        let mut stdout = io::BufWriter::new(&mut self.stdout);
        for line in BufReader::new(body).lines() {
            writeln!(stdout, "{}", json::escape(&line?))?;
        }
        stdout.flush()
    }

    /// Prints a line of data.
    pub(crate) fn line(&mut self, line: &str) -> io::Result<()> {
        writeln!(self.stdout, "{line}")
    }

    /// Prints a bold heading.
    pub(crate) fn heading(&mut self, text: &str) -> io::Result<()> {
        writeln!(self.stdout, "{BOLD}{text}{BOLD:#}")
    }

    /// Prints a success message with a tick.
    pub(crate) fn done(&mut self, text: &str) -> io::Result<()> {
        writeln!(self.stdout, "{GREEN}✓{GREEN:#} {text}")
    }

    /// Prints a labelled value, unless the value is empty.
    pub(crate) fn field(&mut self, name: &str, value: &str) -> io::Result<()> {
        if value.is_empty() {
            return Ok(());
        }
        writeln!(self.stdout, "  {DIM}{name:<13}{DIM:#} {}", text::clean(value))
    }

    /// Prints indented text, wrapped to the terminal's width.
    pub(crate) fn prose(&mut self, text: &str) -> io::Result<()> {
        let columns = self.columns.map_or(usize::MAX, |columns| columns.min(PROSE_COLUMNS_MAX));
        for line in wrap(text, columns.saturating_sub(2)) {
            writeln!(self.stdout, "  {line}")?;
        }
        Ok(())
    }

    /// Prints a table, truncated to the terminal's width.
    pub(crate) fn table(&mut self, table: &Table<'_>) -> io::Result<()> {
        for line in table.lines(self.columns, BOLD) {
            writeln!(self.stdout, "{line}")?;
        }
        Ok(())
    }

    /// Prints a publisher's table, which may have any number of columns, with as many as fit.
    /// Returns the number of columns omitted.
    pub(crate) fn wide_table(&mut self, mut table: Table<'_>) -> io::Result<usize> {
        let left_out = self.columns.map_or(0, |columns| table.narrow(columns));
        self.table(&table)?;
        Ok(left_out)
    }

    /// Copies bytes to stdout unchanged, such as a record, RDF or a completion script. On a
    /// terminal, control characters are replaced.
    pub(crate) fn stream(&mut self, mut body: impl Read) -> io::Result<()> {
        if !self.stdout_is_terminal {
            let mut stdout = io::stdout().lock();
            io::copy(&mut body, &mut stdout)?;
            return stdout.flush();
        }

        // A terminal would act on control characters, so all but white space are replaced.
        let is_unsafe = |c: char| text::is_terminal_control(c) && !matches!(c, '\n' | '\t' | '\r');
        let mut reader = BufReader::new(body);
        let mut line = Vec::new();
        while reader.read_until(b'\n', &mut line)? > 0 {
            let printable = String::from_utf8_lossy(&line).replace(is_unsafe, "\u{FFFD}");
            write!(self.stdout, "{printable}")?;
            line.clear();
        }
        Ok(())
    }

    /// Prints a status message to stderr, unless `--quiet` is set.
    pub(crate) fn say(&mut self, text: &str) {
        if !self.quiet {
            self.print_stderr(format_args!("{text}"));
        }
    }

    /// Prints a hint about the next step to stderr, unless `--quiet` or `--json` is set.
    pub(crate) fn suggest(&mut self, text: &str) {
        if !self.quiet && !self.json {
            self.hint(text);
        }
    }

    /// Prints a warning to stderr, even with `--quiet`.
    pub(crate) fn warning(&mut self, text: &str) {
        self.print_stderr(format_args!("{YELLOW}warning:{YELLOW:#} {}", text::clean(text)));
    }

    pub(crate) fn error(&mut self, text: &str) {
        self.print_stderr(format_args!("{RED}error:{RED:#} {}", text::clean(text)));
    }

    pub(crate) const fn has_json_errors(&self) -> bool {
        self.json_errors
    }

    pub(crate) fn error_json(&mut self, json: &str) {
        self.print_stderr(format_args!("{json}"));
    }

    pub(crate) fn detail(&mut self, text: &str) {
        self.print_stderr(format_args!("  {}", text::clean(text)));
    }

    pub(crate) fn hint(&mut self, text: &str) {
        self.print_stderr(format_args!("{CYAN}hint:{CYAN:#} {}", text::clean(text)));
    }

    /// Prints a line to stderr. A closed stderr is not an error.
    fn print_stderr(&mut self, text: core::fmt::Arguments<'_>) {
        drop(writeln!(self.stderr, "{text}"));
    }

    /// Returns a progress bar that counts bytes.
    pub(crate) fn byte_progress(&self, total: u64, message: &str) -> ProgressBar {
        self.progress(total, message, "{bytes}/{total_bytes}")
    }

    /// Returns a progress bar that counts items, such as rows.
    pub(crate) fn item_progress(&self, total: u64, message: &str) -> ProgressBar {
        self.progress(total, message, "{human_pos}/{human_len}")
    }

    /// Returns a progress bar, which is visible only on a terminal and without `--quiet`.
    fn progress(&self, total: u64, message: &str, counter: &str) -> ProgressBar {
        let bar = self.hidden_if_quiet(ProgressBar::new(total));
        let template = format!("{{msg}} {{wide_bar:.cyan/dim}} {counter} {{eta}}");
        if let Ok(style) = ProgressStyle::with_template(&template) {
            bar.set_style(style);
        }
        bar.set_message(message.to_owned());
        bar
    }

    /// Returns a spinner for work of unknown length.
    pub(crate) fn spinner(&self, message: &str) -> ProgressBar {
        let bar = self.hidden_if_quiet(ProgressBar::new_spinner());
        bar.set_message(message.to_owned());
        if !bar.is_hidden() {
            bar.enable_steady_tick(Duration::from_millis(120));
        }
        bar
    }

    /// Shows a spinner while `work` runs.
    pub(crate) fn with_spinner<T>(&self, message: &str, work: impl FnOnce() -> T) -> T {
        let spinner = self.spinner(message);
        let result = work();
        spinner.finish_and_clear();
        result
    }

    fn hidden_if_quiet(&self, bar: ProgressBar) -> ProgressBar {
        if self.quiet { ProgressBar::hidden() } else { bar }
    }

    /// Flushes stdout.
    pub(crate) fn finish(&mut self) -> io::Result<()> {
        self.stdout.flush()
    }
}

/// Writes a file atomically, through a temporary file beside it.
pub(crate) fn write_file(path: &Path, mut body: impl Read) -> io::Result<u64> {
    // A device or a pipe, such as /dev/null, must be written to and not replaced.
    if path.metadata().is_ok_and(|metadata| !metadata.is_file()) {
        return io::copy(&mut body, &mut fs::File::create(path)?);
    }

    // A symbolic link stays, and its target is replaced.
    let target = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let mut temporary_name = target.file_name().unwrap_or_default().to_owned();
    temporary_name.push(".part");
    let temporary = target.with_file_name(temporary_name);

    let result = write_then_rename(&mut body, &temporary, &target);
    if result.is_err() {
        // The temporary file may not exist, so a failure to remove it is ignored.
        drop(fs::remove_file(&temporary));
    }
    result
}

fn write_then_rename(mut body: impl Read, temporary: &Path, target: &Path) -> io::Result<u64> {
    let bytes_written = io::copy(&mut body, &mut fs::File::create(temporary)?)?;
    fs::rename(temporary, target)?;
    Ok(bytes_written)
}

/// Returns Swedish and English in order of preference, according to the locale.
fn languages_of_locale() -> [&'static str; 2] {
    let locale = ["LC_ALL", "LC_MESSAGES", "LANG"]
        .into_iter()
        .filter_map(|name| env::var(name).ok())
        .find(|value| !value.is_empty());
    if locale.is_some_and(|locale| locale.to_ascii_lowercase().starts_with("sv")) {
        ["sv", "en"]
    } else {
        ["en", "sv"]
    }
}
