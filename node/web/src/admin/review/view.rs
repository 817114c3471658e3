//! The part of a file that the review shows, and the panel that is open. Both are kept in the URL.

use dela_http::url;

use crate::admin::auth::Fields;

/// The start of the action of a button that leads to another view. The view's query follows.
pub(super) const GO: &str = "go:";

/// A group of fields that few files need. One is open at a time, which keeps the page small.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Panel {
    /// Where the table is in its sheet, and how its text is saved.
    Layout,
    /// The rules that mask or leave out rows.
    Rows,
    /// The settings of the chart.
    Chart,
    /// The further settings of the column at this position in its table.
    Column(usize),
}

impl Panel {
    fn parse(word: &str) -> Option<Self> {
        match word {
            "layout" => Some(Self::Layout),
            "redaction" => Some(Self::Rows),
            "chart" => Some(Self::Chart),
            _ => word.strip_prefix("column-")?.parse().ok().map(Self::Column),
        }
    }

    fn word(self) -> String {
        match self {
            Self::Layout => "layout".to_owned(),
            Self::Rows => "redaction".to_owned(),
            Self::Chart => "chart".to_owned(),
            Self::Column(place) => format!("column-{place}"),
        }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct View {
    /// The position of the sheet in the original.
    pub(super) sheet: usize,
    /// The column in which the rows must have a value.
    pub(super) filled: Option<usize>,
    /// How many rows are skipped.
    pub(super) after: usize,
    /// How many columns are skipped.
    pub(super) from: usize,
    pub(super) panel: Option<Panel>,
}

impl View {
    pub(super) fn parse(query: &str) -> Self {
        let fields = Fields::from_query(query);
        let number = |name| fields.value(name).parse::<usize>().ok();
        Self {
            sheet: number("rows").unwrap_or_default(),
            filled: number("filled"),
            after: number("after").unwrap_or_default(),
            from: number("from").unwrap_or_default(),
            panel: Panel::parse(fields.value("view")),
        }
    }

    /// Returns the view of the start of a sheet.
    pub(super) fn of_sheet(sheet: usize) -> Self {
        Self { sheet, ..Self::default() }
    }

    pub(super) const fn with_panel(self, panel: Option<Panel>) -> Self {
        Self { panel, ..self }
    }

    /// Returns the parameters that differ from their defaults.
    pub(super) fn parameters(self) -> Vec<(&'static str, String)> {
        let positive = |number: usize| (number > 0).then(|| number.to_string());
        let parameters = [
            ("rows", positive(self.sheet)),
            ("filled", self.filled.map(|place| place.to_string())),
            ("after", positive(self.after)),
            ("from", positive(self.from)),
            ("view", self.panel.map(Panel::word)),
        ];
        parameters.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    pub(super) fn query(self) -> String {
        url::query(self.parameters().iter().map(|(name, value)| (*name, value.as_str())))
    }

    /// Returns the action of a button that leads to it.
    pub(super) fn action(self) -> String {
        format!("{GO}{}", self.query())
    }
}
