//! Collects the styles of an OpenDocument spreadsheet: number formats, and which sheets are hidden.
//!
//! A number style is translated to an Excel format code, so that all workbooks share one
//! interpretation of formats.

use std::collections::{BTreeMap, BTreeSet};

use quick_xml::events::BytesStart;

use crate::limits::{CODE_PATTERN_CHARS_MAX, FORMAT_CODE_BYTES_MAX, STYLE_DEPTH_MAX};
use crate::read::workbook::format::Format;
use crate::read::workbook::{attribute, is_set, number_attribute};

/// The styles that have been read so far, by name.
#[derive(Debug, Default)]
pub(super) struct Styles {
    /// The format code of each number style, without the styles that it refers to.
    codes: BTreeMap<String, String>,
    formats: BTreeMap<String, Format>,
    /// The number style and the parent of each cell style.
    cells: BTreeMap<String, [Option<String>; 2]>,
    hidden_sheets: BTreeSet<String>,
    /// The name of the latest style.
    name: String,
    open: Option<NumberStyle>,
}

/// A number style that is being read.
#[derive(Debug, Default)]
struct NumberStyle {
    code: String,
    /// The codes of the sections that come before and after this one.
    before: Vec<String>,
    after: Vec<String>,
    /// The offset in `code` of each digit before the decimal point, from the right.
    digits: Vec<usize>,
    /// The offset in `code` for the text of the current element.
    text_at: Option<usize>,
}

impl Styles {
    pub(super) fn begin(&mut self, element: &BytesStart<'_>) {
        match (element.local_name().as_ref(), &mut self.open) {
            (
                name @ (b"number-style" | b"currency-style" | b"percentage-style" | b"text-style"),
                _,
            ) => {
                self.name = attribute(element, "name").unwrap_or_default();
                let code = if name == b"percentage-style" { "%" } else { "" }.to_owned();
                self.open = Some(NumberStyle { code, ..NumberStyle::default() });
            }
            (b"style", _) => {
                self.name = attribute(element, "name").unwrap_or_default();
                if attribute(element, "family").as_deref() == Some("table-cell") {
                    let number_style = attribute(element, "data-style-name");
                    let parent = attribute(element, "parent-style-name");
                    self.cells.insert(self.name.clone(), [number_style, parent]);
                }
            }
            (b"table-properties", _)
                if attribute(element, "display").as_deref() == Some("false") =>
            {
                self.hidden_sheets.insert(core::mem::take(&mut self.name));
            }
            (b"map", Some(style)) => {
                let name = attribute(element, "apply-style-name").unwrap_or_default();
                if let Some(code) = self.codes.get(&name) {
                    style.add_section(&attribute(element, "condition").unwrap_or_default(), code);
                }
            }
            (name, Some(style)) if style.code.len() < FORMAT_CODE_BYTES_MAX => {
                style.begin(name, element);
            }
            _ => {}
        }
    }

    pub(super) fn text(&mut self, text: &str) {
        let Some(style) = &mut self.open else { return };
        let Some(offset) = style.text_at.take() else { return };
        if !style.code.is_char_boundary(offset) {
            return;
        }
        let text = text.chars().filter(|mark| *mark != '"').take(CODE_PATTERN_CHARS_MAX);
        let quoted = format!("\"{}\"", text.collect::<String>());
        style.code.insert_str(offset, &quoted);
        for later_digit in style.digits.iter_mut().filter(|digit| **digit >= offset) {
            *later_digit += quoted.len();
        }
    }

    pub(super) fn end(&mut self, name: &[u8]) {
        let Some(style) = &mut self.open else { return };
        style.text_at = None;
        if let Some(style) = self.open.take_if(|_| name.ends_with(b"-style")) {
            let sections = [style.before, vec![style.code.clone()], style.after].concat();
            self.formats.insert(self.name.clone(), Format::parse(&sections.join(";")));
            self.codes.insert(core::mem::take(&mut self.name), style.code);
        }
    }

    pub(super) fn hides_sheet(&self, style: &str) -> bool {
        self.hidden_sheets.contains(style)
    }

    /// Returns the number format of a cell style, which it may inherit.
    pub(super) fn format(&self, style: &str) -> Option<&Format> {
        let styles = core::iter::successors(self.cells.get(style), |[_, parent]| {
            self.cells.get(parent.as_ref()?)
        });
        self.formats.get(styles.take(STYLE_DEPTH_MAX).find_map(|[number, _]| number.as_ref())?)
    }
}

impl NumberStyle {
    fn begin(&mut self, name: &[u8], element: &BytesStart<'_>) {
        match name {
            b"number" => self.add_number(element),
            b"scientific-number" | b"fraction" => self.code.push('0'),
            b"text" | b"currency-symbol" => self.text_at = Some(self.code.len()),
            b"embedded-text" => {
                let digit =
                    number_attribute(element, "position").and_then(|digits| digits.checked_sub(1));
                self.text_at = digit.and_then(|digit| self.digits.get(digit).copied());
            }
            _ => {}
        }
    }

    fn add_number(&mut self, element: &BytesStart<'_>) {
        let [whole_digits, decimals] = ["min-integer-digits", "decimal-places"]
            .map(|name| number_attribute(element, name).unwrap_or(0).min(CODE_PATTERN_CHARS_MAX));
        if is_set(element, "grouping") {
            self.code.push_str("#,");
        }
        self.digits = (self.code.len()..self.code.len() + whole_digits).rev().collect();
        self.code.push_str(&"0".repeat(whole_digits.max(1)));
        if decimals > 0 {
            self.code.push('.');
            self.code.push_str(&"0".repeat(decimals));
        }

        // In an Excel code, each trailing comma divides the number by 1,000.
        let factor = number_attribute(element, "display-factor").unwrap_or(1);
        self.code.extend((0..factor.checked_ilog(1_000).unwrap_or(0)).map(|_| ','));
    }

    /// Adds the section for numbers that meet a condition, in the position that Excel gives it.
    fn add_section(&mut self, condition: &str, code: &str) {
        if self.before.len() + self.after.len() >= 2 {
            return;
        }
        // Excel orders its sections as positive, negative, zero. Any other condition is only
        // marked.
        match condition.replace(' ', "").trim_start_matches("value()") {
            "=0" => {}
            ">=0" | ">0" => self.before.insert(0, code.to_owned()),
            "<0" | "<=0" if self.before.is_empty() => self.after.push(code.to_owned()),
            "<0" | "<=0" => self.before.push(code.to_owned()),
            _ => self.before.push(format!("[=]{code}")),
        }
    }
}
