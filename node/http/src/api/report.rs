//! The network's report, as JSON and for spreadsheets.

use axum::Json;
use axum::response::Response;
use dela_catalogue::language::Language;
use dela_core::reports::network::{self, Period};
use dela_os::clock::now;
use dela_protocol::api::{NetworkReport, ReportSection};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::openapi::{AgencyParameter, LanguageParameter};
use crate::request::{Parameters, blocking, shown};
use crate::response::csv::Table;

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(report)).routes(routes!(spreadsheet))
}

/// Reads a period as it was typed. The default is this month.
fn parse_period(text: Option<String>) -> ApiResult<Period> {
    let Some(text) = text.filter(|text| !text.trim().is_empty()) else {
        return Ok(Period::current(now()));
    };
    Period::parse(&text, now()).ok_or_else(|| {
        ApiError::new(
            Kind::BadRequest,
            format!("{} is not a month or a year that has begun", shown(&text)),
            "write the period as 2026-11 or 2026",
        )
    })
}

impl App {
    /// Returns one figure of the network's report with a row for each member, if it exists.
    #[doc(hidden)]
    pub async fn figure_by_member(
        &self,
        name: String,
        period: String,
        language: Language,
    ) -> ApiResult<Option<ReportSection>> {
        let period = parse_period(Some(period))?;
        let index = self.index.clone();
        blocking(move || network::by_member(&index, &name, period, language)).await
    }

    /// Returns the network's report for a period as it was typed, or for this month.
    pub async fn network_report(
        &self,
        period: Option<String>,
        agency: Option<String>,
        language: Language,
    ) -> ApiResult<NetworkReport> {
        let period = parse_period(period)?;
        let index = self.index.clone();
        blocking(move || {
            let agency =
                agency.map(|name| index.present_or_former_member(&name, now())).transpose()?;
            network::report(&index, period, agency.as_ref(), language)
        })
        .await
    }
}

/// Get the network's report
///
/// Nodes that show the same records return the same figures, except for months marked `local`. A
/// node also keeps the figures that it had from a former member.
#[utoipa::path(
    get,
    path = "/api/v1/report",
    operation_id = "network_report",
    tag = "insight",
    params(
        ("period" = Option<String>, Query,
            description = "A month or a year, such as `2026-11` or `2026` (default: this month)"),
        AgencyParameter,
        LanguageParameter,
    ),
    responses((status = 200, body = NetworkReport, description = "The report"))
)]
async fn report(app: App, mut parameters: Parameters) -> ApiResult<Json<NetworkReport>> {
    let period = parameters.one("period")?;
    let agency = parameters.one("agency")?;
    let language = parameters.language()?;
    parameters.finish()?;
    app.network_report(period, agency, language).await.map(Json)
}

/// Download the network's report
///
/// Has a row for each figure, and an empty cell for an unknown value. In Swedish, semicolons
/// separate the cells, as Swedish spreadsheet programs expect.
#[utoipa::path(
    get,
    path = "/api/v1/report.csv",
    operation_id = "network_report_csv",
    tag = "insight",
    params(
        ("period" = Option<String>, Query,
            description = "A month or a year, such as `2026-11` or `2026` (default: this month)"),
        AgencyParameter,
        LanguageParameter,
    ),
    responses((status = 200, body = String, content_type = "text/csv", description = "The report"))
)]
async fn spreadsheet(app: App, mut parameters: Parameters) -> ApiResult<Response> {
    let period = parameters.one("period")?;
    let agency = parameters.one("agency")?;
    let language = parameters.language()?;
    parameters.finish()?;
    let report = app.network_report(period, agency, language).await?;
    Ok(report_table(&report, language).into_download(&format!("report-{}.csv", report.period)))
}

/// A row of the report's spreadsheet.
#[derive(Debug, Default)]
struct ReportRow<'a> {
    period: &'a str,
    basis: &'a str,
    section: &'a str,
    name: &'a str,
    label: &'a str,
    value: Option<u64>,
    out_of: Option<u64>,
    change: Option<i64>,
}

impl ReportRow<'_> {
    const COLUMNS: [&'static str; 8] =
        ["period", "basis", "section", "name", "label", "value", "of", "change"];

    fn add_to(&self, table: &mut Table) {
        table.row().text(self.period).text(self.basis);
        table.text(self.section).text(self.name).text(self.label);
        table.optional(self.value).optional(self.out_of).signed(self.change);
    }
}

fn report_table(report: &NetworkReport, language: Language) -> Table {
    let mut table = Table::for_spreadsheet(language, &ReportRow::COLUMNS);
    let basis = report.months.last().map_or("", |totals| &totals.basis);
    add_figures(&mut table, report, basis);
    add_monthly_totals(&mut table, report);
    add_maturity_answers(&mut table, report, basis);
    add_members_and_notes(&mut table, report);
    table
}

fn add_figures(table: &mut Table, report: &NetworkReport, basis: &str) {
    for section in &report.sections {
        for figure in &section.figures {
            let row = ReportRow {
                period: &report.period,
                basis,
                section: &section.name,
                name: &figure.name,
                label: &figure.label,
                value: figure.value,
                out_of: figure.of,
                change: figure.change,
            };
            row.add_to(table);
        }
    }
}

fn add_monthly_totals(table: &mut Table, report: &NetworkReport) {
    for totals in &report.months {
        for (name, value, out_of) in [
            ("counted", Some(totals.counted), Some(totals.members)),
            ("datasets", totals.datasets, None),
            ("open", totals.open, totals.datasets),
            ("machine_readable", totals.machine_readable, totals.datasets),
            ("fresh", totals.fresh, totals.scheduled),
            ("uses", totals.uses, None),
        ] {
            let row = ReportRow {
                period: &totals.month,
                basis: &totals.basis,
                section: "months",
                name,
                value,
                out_of,
                ..ReportRow::default()
            };
            row.add_to(table);
        }
    }
}

fn add_maturity_answers(table: &mut Table, report: &NetworkReport, basis: &str) {
    for question in &report.maturity.questions {
        for figure in &question.figures {
            let row = ReportRow {
                period: &report.period,
                basis,
                section: &report.maturity.edition,
                name: &question.number,
                label: &format!("{}: {}", question.subject, figure.label),
                value: figure.value,
                out_of: figure.of,
                change: None,
            };
            row.add_to(table);
        }
    }
}

fn add_members_and_notes(table: &mut Table, report: &NetworkReport) {
    let new_members = report.new_members.iter().map(|name| ("new_members", name));
    let left_members = report.left_members.iter().map(|name| ("left_members", name));
    let notes = report.notes.iter().chain([&report.maturity.caveat]).map(|note| ("notes", note));
    for (section, label) in new_members.chain(left_members).chain(notes) {
        ReportRow { period: &report.period, section, label, ..ReportRow::default() }.add_to(table);
    }
}
