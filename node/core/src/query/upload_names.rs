//! Chooses the name under which a person's upload joins a dataset.
//!
//! Invariant: an upload never gets the name of a file other than the one that it replaces.

use dela_protocol::edition::DataFile;
use dela_tables::About;

/// Splits a name before its extension.
fn split(name: &str) -> (&str, &str) {
    name.split_at(name.rfind('.').unwrap_or(name.len()))
}

fn with_suffix(name: &str, suffix: &str) -> String {
    let (stem, extension) = split(name);
    format!("{stem} {suffix}{extension}")
}

fn is_taken(name: &str, files: &[DataFile]) -> bool {
    files.iter().any(|file| file.name == name)
}

/// Returns a name with the month or the year that has all the file's rows.
fn dated_name(name: &str, about: &About) -> Option<String> {
    let (first, last) = about.period.as_ref()?;
    let mut periods = ["YYYY-MM", "YYYY"].into_iter().filter_map(|form| first.get(..form.len()));
    periods.find(|period| last.starts_with(period)).map(|period| with_suffix(name, period))
}

/// Returns whether some file may have been uploaded under this name, and then given a suffix.
pub fn has_namesake(name: &str, files: &[DataFile]) -> bool {
    let (stem, extension) = split(name);
    let prefix = format!("{stem} ");
    files.iter().any(|file| file.name.starts_with(&prefix) && file.name.ends_with(extension))
}

/// Returns the name for an additional file: its own, or else that with its period or a number.
pub fn name_of_addition(name: &str, about: &About, files: &[DataFile]) -> String {
    let numbered = (2..=files.len() + 1).map(|number| with_suffix(name, &format!("({number})")));
    let mut names = [name.to_owned()].into_iter().chain(dated_name(name, about)).chain(numbered);
    names.find(|name| !is_taken(name, files)).expect("there are more names than files")
}

/// Returns the name for a new edition of the file `former`. That keeps its name if it `has_job`,
/// which finds it by name, or if another file has the new one.
pub fn name_of_replacement(name: &str, former: &str, has_job: bool, files: &[DataFile]) -> String {
    let has_same_format = split(name).1.eq_ignore_ascii_case(split(former).1);
    let keeps_name = has_same_format && (has_job || is_taken(name, files));
    if keeps_name { former } else { name }.to_owned()
}

/// Returns a name for a table or a download, without an extension.
pub(crate) fn name_from_title(title: &str) -> String {
    const TITLE_CHARS_MAX: usize = 60;

    let title = title.chars().take(TITLE_CHARS_MAX).collect::<String>().to_lowercase();
    let words = title.split(|letter: char| !letter.is_alphanumeric());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    if words.is_empty() { "table".to_owned() } else { words.join("-") }
}
