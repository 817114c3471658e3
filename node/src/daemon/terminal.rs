//! Terminal prompts, which work even if the standard streams are redirected.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, IsTerminal as _, Read, Write};

/// The longest reply that is read: replies are single words.
const REPLY_BYTES_MAX: u64 = 1024;

/// Shows a prompt and returns the line that is typed, or `None` if there is no terminal.
pub(super) fn prompt(text: &str) -> Option<String> {
    match File::options().read(true).write(true).open("/dev/tty") {
        Ok(terminal) => exchange(text, &terminal, &terminal),
        Err(_) if io::stdin().is_terminal() => exchange(text, io::stdin(), io::stderr()),
        Err(_) => None,
    }
}

fn exchange(text: &str, input: impl Read, mut output: impl Write) -> Option<String> {
    output.write_all(text.as_bytes()).and_then(|()| output.flush()).ok()?;
    let mut line = String::new();
    BufReader::new(input.take(REPLY_BYTES_MAX)).read_line(&mut line).ok()?;
    Some(line)
}
