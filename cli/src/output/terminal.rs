//! The user's terminal, for confirmations.
//!
//! Invariant: a prompt is shown on the terminal and its reply is read from there, wherever the
//! standard streams are redirected to.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, IsTerminal as _, Read, Write};

use super::text::clean;

/// The maximum length of a reply, many times the longest agency name.
const REPLY_BYTES_MAX: u64 = 4 * 1024;

/// The input and output of a terminal.
pub(crate) struct Terminal {
    input: Box<dyn Read>,
    output: Box<dyn Write>,
}

impl Terminal {
    /// Opens stdin if it is a terminal, or else the controlling terminal. Returns `None` if there
    /// is neither, as under cron, a service manager or CI.
    pub(crate) fn open() -> Option<Self> {
        let controlling_terminal = File::options().read(true).write(true).open("/dev/tty").ok();
        if !io::stdin().is_terminal() {
            let terminal = controlling_terminal?;
            let input = Box::new(terminal.try_clone().ok()?);
            return Some(Self { input, output: Box::new(terminal) });
        }

        // The prompt goes to stderr, unless that is redirected, so that the user would not see it.
        let is_stderr_redirected = !io::stderr().is_terminal();
        let output: Box<dyn Write> = match controlling_terminal.or_else(stdin_as_file) {
            Some(terminal) if is_stderr_redirected => Box::new(terminal),
            _ => Box::new(io::stderr()),
        };
        Some(Self { input: Box::new(io::stdin()), output })
    }

    /// Shows the details and the question, and returns the line that is typed; it is empty if the
    /// input ends.
    pub(crate) fn ask(mut self, details: &[impl AsRef<str>], question: &str) -> io::Result<String> {
        for line in details {
            writeln!(self.output, "  {}", clean(line.as_ref()))?;
        }
        write!(self.output, "{} ", clean(question))?;
        self.output.flush()?;
        let mut line = String::new();
        BufReader::new(self.input.take(REPLY_BYTES_MAX)).read_line(&mut line)?;
        Ok(line)
    }
}

/// Returns stdin for writing: a terminal is normally open in both directions.
fn stdin_as_file() -> Option<File> {
    #[cfg(unix)]
    return std::os::fd::AsFd::as_fd(&io::stdin()).try_clone_to_owned().ok().map(File::from);
    #[cfg(not(unix))]
    None
}
