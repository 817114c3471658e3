//! `dela report`: the network's report for a month or a year.

use clap::Args;
use dela_protocol::api::{MaturityEvidence, NetworkReport};

use crate::args::Global;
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
        let agency = self
            .agency
            .as_ref()
            .map(|name| lookup::agency(&client, name))
            .transpose()?
            .map(|id| id.to_string());
        let mut query = vec![("language", output.language())];
        query.extend(self.period.as_deref().map(|it| ("period", it)));
        query.extend(agency.as_deref().map(|it| ("agency", it)));
        if self.csv {
            return Ok(output.stream(client.network_report_csv(&query)?)?);
        }
        output.json_or(&client.network_report(&query)?, |report, output| {
            output.heading(&format!("Network report, {}", clean(&report.period)))?;
            output.prose(&clean(&report.notes.join(" ")))?;
            if self.maturity { evidence(&report.maturity, output) } else { figures(report, output) }
        })
    }
}

fn count(value: Option<u64>, of: Option<u64>) -> String {
    match (value, of) {
        (Some(value), Some(of)) => format!("{value} of {of}"),
        (Some(value), None) => value.to_string(),
        (None, _) => "unknown".to_owned(),
    }
}

fn figures(report: &NetworkReport, output: &mut Output) -> Result<(), Error> {
    if !report.new_members.is_empty() {
        output.prose(&format!("New members: {}", clean(&report.new_members.join(", "))))?;
    }
    for section in report.sections.iter().filter(|it| !it.figures.is_empty()) {
        let mut table = Table::new([Left("FIGURE"), Right("COUNT"), Right("CHANGE")]);
        for it in &section.figures {
            let change = it.change.map_or_else(|| "-".to_owned(), |it| format!("{it:+}"));
            table.row([it.label.clone(), count(it.value, it.of), change]);
        }
        output.line("")?;
        output.heading(&clean(&section.label))?;
        output.table(&table)?;
    }
    let mut table = Table::new([
        Left("MONTH"),
        Left("SOURCE"),
        Right("MEMBERS"),
        Right("DATASETS"),
        Right("OPEN"),
        Right("USES"),
    ]);
    for it in report.months.iter().filter(|it| it.members > 0) {
        let [datasets, open, uses] = [it.datasets, it.open, it.uses].map(|it| count(it, None));
        table.row([
            it.month.clone(),
            it.basis.clone(),
            count(Some(it.counted), Some(it.members)),
            datasets,
            open,
            uses,
        ]);
    }
    output.line("")?;
    Ok(output.table(&table)?)
}

fn evidence(evidence: &MaturityEvidence, output: &mut Output) -> Result<(), Error> {
    output.prose(&clean(&evidence.caveat))?;
    for (heading, questions) in
        [(&*evidence.edition, &evidence.questions), ("Not answered", &evidence.unanswered)]
    {
        output.line("")?;
        output.heading(&clean(heading))?;
        for question in questions {
            output.prose(&clean(&format!("{}: {}", question.number, question.subject)))?;
            let figures = question
                .figures
                .iter()
                .map(|it| format!("{}: {}", it.label, count(it.value, it.of)));
            for line in figures.chain(question.page.clone()) {
                output.line(&format!("    {}", clean(&line)))?;
            }
        }
    }
    Ok(())
}
