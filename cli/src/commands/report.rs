//! `dela report`: the network's report for a month or a year.

use clap::Args;
use dela_protocol::api::{MaturityEvidence, NetworkReport};

use crate::args::Global;
use crate::client::build_query;
use crate::error::Error;
use crate::lookup;
use crate::output::{Left, Output, Right, Table, clean};

/// Show the network's report for a month or a year
#[derive(Debug, Args)]
pub(crate) struct ReportArgs {
    /// A month or a year, such as 2026-11 or 2026 (default: this month)
    period: Option<String>,
    /// Show only this agency's part
    #[arg(long, value_name = "AGENCY")]
    agency: Option<String>,
    /// Print the report as CSV, for a spreadsheet
    #[arg(long, conflicts_with_all = ["json", "maturity"])]
    csv: bool,
    /// Show the evidence for the EU's Open Data Maturity questionnaire
    #[arg(long)]
    maturity: bool,
}

impl ReportArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        let agency =
            self.agency.as_ref().map(|name| lookup::resolve_member(&client, name)).transpose()?;
        let query = build_query(&[
            ("language", Some(output.language())),
            ("period", self.period.as_deref()),
            ("agency", agency.as_deref()),
        ]);
        if self.csv {
            return Ok(output.stream(client.network_report_csv(&query)?)?);
        }
        output.json_or(&client.network_report(&query)?, |report, output| {
            show_summary(report, output)?;
            if self.maturity {
                show_evidence(&report.maturity, output)
            } else {
                show_figures(report, output)
            }
        })
    }
}

fn format_count(value: Option<u64>, total: Option<u64>) -> String {
    match (value, total) {
        (Some(value), Some(total)) => format!("{value} of {total}"),
        (Some(value), None) => value.to_string(),
        (None, _) => "unknown".to_owned(),
    }
}

fn show_summary(report: &NetworkReport, output: &mut Output) -> Result<(), Error> {
    output.heading(&format!("Network report, {}", clean(&report.period)))?;
    let other_notes = report.notes.iter().filter(|note| !report.summary.contains(note));
    let sentences: Vec<_> = report.summary.iter().chain(other_notes).map(String::as_str).collect();
    Ok(output.prose(&clean(&sentences.join(" ")))?)
}

fn show_figures(report: &NetworkReport, output: &mut Output) -> Result<(), Error> {
    for (heading, names) in [("New members", &report.new_members), ("Left", &report.left_members)] {
        if !names.is_empty() {
            output.prose(&format!("{heading}: {}", clean(&names.join(", "))))?;
        }
    }
    for section in report.sections.iter().filter(|section| !section.figures.is_empty()) {
        let mut table = Table::new([Left("FIGURE"), Right("COUNT"), Right("CHANGE")]);
        for figure in section.figures.iter().filter(|figure| !figure.is_secondary) {
            let change =
                figure.change.map_or_else(|| "-".to_owned(), |change| format!("{change:+}"));
            table.row([figure.label.clone(), format_count(figure.value, figure.of), change]);
        }
        output.line("")?;
        output.heading(&clean(&section.label))?;
        output.table(&table)?;
    }
    show_months(report, output)
}

fn show_months(report: &NetworkReport, output: &mut Output) -> Result<(), Error> {
    let without_total = |value| format_count(value, None);
    let mut table = Table::new([
        Left("MONTH"),
        Left("SOURCE"),
        Right("MEMBERS"),
        Right("DATASETS"),
        Right("OPEN"),
        Right("USES"),
    ]);
    for totals in report.months.iter().filter(|totals| totals.members > 0) {
        table.row([
            totals.month.clone(),
            totals.basis.clone(),
            format_count(Some(totals.counted), Some(totals.members)),
            without_total(totals.datasets),
            without_total(totals.open),
            without_total(totals.uses),
        ]);
    }
    output.line("")?;
    Ok(output.table(&table)?)
}

fn show_evidence(evidence: &MaturityEvidence, output: &mut Output) -> Result<(), Error> {
    output.prose(&clean(&evidence.caveat))?;
    for (heading, questions) in
        [(&*evidence.edition, &evidence.questions), ("Not answered", &evidence.unanswered)]
    {
        output.line("")?;
        output.heading(&clean(heading))?;
        for question in questions {
            output.prose(&clean(&format!("{}: {}", question.number, question.subject)))?;
            let figures = question.figures.iter().map(|figure| {
                format!("{}: {}", figure.label, format_count(figure.value, figure.of))
            });
            for line in figures.chain(question.page.clone()) {
                output.line(&format!("    {}", clean(&line)))?;
            }
        }
    }
    Ok(())
}
