//! Checks an uploaded file against the specifications of its dataset.
//!
//! Invariants: the report covers every table of the file that a combined table would include. The
//! check never stops an upload; if it fails, the report has a warning instead.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use dela_catalogue::language::Language;
use dela_core::publish::{EditionPlan, in_language};
use dela_core::query::specifications::Specification;
use dela_protocol::api::{ColumnDeviation, FileConformance};
use dela_tables::specification::{Deviation, Report};
use dela_tables::{Sentence, Warning, WarningCode};

use super::finding;
use crate::api::schemas;
use crate::api::schemas::TableNotices;
use crate::app::App;
use crate::error::{ApiError, ApiResult};

/// The most specifications that a file is checked against. Each check reads the whole file.
const SPECIFICATIONS_MAX: usize = 3;

/// Like [`schemas::describe_tables`], and also reports how the file conforms. Warnings about that are
/// added to the plan.
pub(crate) async fn describe_with_conformance(
    app: &App,
    plan: EditionPlan,
    language: Language,
) -> ApiResult<(EditionPlan, TableNotices)> {
    let (mut plan, mut notices) = schemas::describe_tables(plan).await?;
    let file = &plan.file;
    let joining = &mut plan.joining;
    let mut warnings: Vec<Warning> = Vec::new();

    for (index, specification) in joining.specifications.iter().enumerate() {
        if index == SPECIFICATIONS_MAX {
            let detail = format!("only the first {SPECIFICATIONS_MAX} specifications are checked");
            warnings.push(not_checked_warning(specification, &detail));
            break;
        }
        match Box::pin(app.combiner().conformance(&specification.definition, file)).await {
            Ok(mut reports) => {
                let has_usable_table = keep_usable_if_any(&mut reports, specification);
                let conformance =
                    add_up_reports(specification, has_usable_table, &reports, language);
                notices.conformance.push(conformance);
                warnings.extend(distinct_warnings(reports));
            }
            Err(error) => {
                let detail = &ApiError::from(error).problem.detail;
                warnings.push(not_checked_warning(specification, detail));
            }
        }
    }

    if !warnings.is_empty() {
        // A report repeats the reader's warnings about whole tables, which the upload lists too.
        let upload_warnings = file.warnings(language);
        warnings.retain(|warning| {
            warning.column.is_some()
                || upload_warnings.iter().all(|listed| listed.rule != warning.code)
        });
    }
    joining.warnings.extend(warnings.iter().map(|warning| finding(warning, "schema", language)));
    Ok((plan, notices))
}

/// Keeps only the reports on usable tables, and returns true. Without a usable table, all reports
/// stay, because the one on the main table shows the reason.
fn keep_usable_if_any(reports: &mut Vec<Report>, specification: &Specification) -> bool {
    let is_usable = |report: &Report| report.mapping.is_usable(&specification.definition);
    let has_usable_table = reports.iter().any(is_usable);
    if has_usable_table {
        reports.retain(is_usable);
    }
    has_usable_table
}

/// Returns the first warning for each code and column.
fn distinct_warnings(reports: Vec<Report>) -> impl Iterator<Item = Warning> {
    let mut seen = BTreeSet::new();
    let warnings = reports.into_iter().flat_map(|report| report.warnings);
    warnings.filter(move |warning| seen.insert((warning.code.clone(), warning.column.clone())))
}

/// Adds up the reports on the tables of one file.
fn add_up_reports(
    specification: &Specification,
    usable: bool,
    reports: &[Report],
    language: Language,
) -> FileConformance {
    let mut summary = FileConformance::new(specification.id, specification.title.clone());
    summary.usable = usable;
    summary.missing_required = distinct(reports.iter().flat_map(|report| &report.missing_required));
    summary.unmatched = distinct(reports.iter().flat_map(|report| &report.mapping.unmatched));
    for report in reports {
        summary.rows = summary.rows.saturating_add(report.rows);
        summary.deviating_rows = summary.deviating_rows.saturating_add(report.deviating_rows);
        for deviation in &report.deviations {
            add_deviation(&mut summary.deviations, deviation, language);
        }
    }
    summary.deviations.sort_by_key(|deviation| Reverse(deviation.cells));
    summary
}

/// Returns each name once, in the order of first appearance.
fn distinct<'a>(names: impl Iterator<Item = &'a String>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    names.filter(|name| seen.insert(*name)).cloned().collect()
}

/// Adds a deviation's cells to the total for its column and code.
fn add_deviation(totals: &mut Vec<ColumnDeviation>, deviation: &Deviation, language: Language) {
    let existing = totals
        .iter_mut()
        .find(|total| total.column == deviation.column && total.code == deviation.code);
    if let Some(total) = existing {
        total.cells = total.cells.saturating_add(deviation.cells);
        return;
    }

    let mut total = ColumnDeviation::default();
    total.column.clone_from(&deviation.column);
    total.code.clone_from(&deviation.code);
    total.message = in_language(&deviation.message, language);
    total.cells = deviation.cells;
    totals.push(total);
}

fn not_checked_warning(specification: &Specification, detail: &str) -> Warning {
    let title = &specification.title;
    let message = Sentence {
        swedish: format!("filen kunde inte kontrolleras mot ”{title}”: {detail}"),
        english: format!("the file could not be checked against \"{title}\": {detail}"),
    };
    Warning::from_code(WarningCode::ConformanceNotChecked, message)
}
