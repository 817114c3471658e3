//! `dela spec show`: prints a specification's columns, and the datasets that take part.

use std::collections::BTreeMap;

use clap::Args;
use dela_protocol::api::{DataOrigin, SpecificationView};
use dela_protocol::time::Timestamp;

use super::{explain_if_too_old, parse_name};
use crate::args::Global;
use crate::client::{Coverage, CoveredDataset, CoveredEdition, in_short_form};
use crate::error::Error;
use crate::output::{Cut, Left, Output, Right, Table, clean, count, moment, number};

/// Show a specification's columns, and who takes part
///
/// To count the rows, the node fetches the files of all datasets that have joined. With --json,
/// the member `coverage` has the deviations in each file.
#[derive(Debug, Args)]
pub(super) struct ShowArgs {
    /// The specification: its id, an id prefix (at least 8 digits), or its IRI
    #[arg(value_name = "SPECIFICATION", value_parser = parse_name)]
    name: String,
    /// Print it as a Table Schema instead
    #[arg(long)]
    schema: bool,
}

impl ShowArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        if self.schema {
            let answer = client.specification_schema(&self.name).map_err(explain_if_too_old)?;
            return Ok(output.json(&format!("{:#}", answer.value))?);
        }

        let specification = client.specification(&self.name).map_err(explain_if_too_old)?;
        let id = specification.value.id.to_string();
        let fetch_coverage = |query: &[(&str, &str)]| client.specification_coverage(&id, query);
        let waiting_message = "The node is combining the files";
        if output.is_json() {
            let coverage = output.with_spinner(waiting_message, || fetch_coverage(&[]))?;
            // The coverage is added as the last field of the specification's JSON.
            let unclosed_object = specification.json.trim_end().strip_suffix('}').unwrap_or("{");
            return Ok(output.json(&format!("{unclosed_object},\"coverage\":{}}}", coverage.json))?);
        }

        show(&specification.value, output)?;
        let coverage =
            output.with_spinner(waiting_message, || in_short_form(&[], fetch_coverage))?;
        show_coverage(&coverage.value, output)?;
        let page = client.node().link_to(&format!("/specification/{id}"));
        output.suggest(&format!("the combined table is at {page}"));
        Ok(())
    }
}

fn show(view: &SpecificationView, output: &mut Output) -> Result<(), Error> {
    output.heading(&clean(&view.title))?;
    if let Some(description) = &view.description {
        output.prose(description)?;
    }
    output.line("")?;

    output.field("id", &view.id.to_string())?;
    for iri in &view.iris {
        output.field("iri", iri)?;
    }
    output.field("version", view.version.as_deref().unwrap_or_default())?;
    output.field("author", &view.agency_name)?;
    output.field("signed", &moment(view.issued_at))?;
    output.field("key", &view.key.join(", "))?;
    output.line("")?;

    let mut table = Table::new([
        Left("COLUMN"),
        Left("TYPE"),
        Left("REQUIRED"),
        Right("ALIASES"),
        Cut("ALLOWED VALUES"),
    ]);
    for column in &view.columns {
        let value_type = match &column.unit {
            Some(unit) => format!("{} ({unit})", column.value_type),
            None => column.value_type.clone(),
        };
        let required = if column.required { "yes" } else { "no" }.to_owned();
        let aliases = number(column.aliases.len() as u64);
        table.row([column.name.clone(), value_type, required, aliases, column.allowed.join("; ")]);
    }
    Ok(output.table(&table)?)
}

/// Lists the included files, or their datasets if the node has not listed all files.
fn show_included(coverage: &Coverage, output: &mut Output) -> Result<(), Error> {
    // The node may have listed only some files, and then each row is a dataset.
    let file_count: u64 = coverage.datasets.iter().map(|dataset| dataset.editions).sum();
    let is_by_dataset = file_count > coverage.editions.len() as u64;
    let (files_column, included): (_, Vec<Included<'_>>) = if is_by_dataset {
        (Right("FILES"), coverage.datasets.iter().map(Included::from_dataset).collect())
    } else {
        (Cut("FILE"), coverage.editions.iter().map(Included::from_file).collect())
    };

    let mut table = Table::new([
        Left("DATASET"),
        Cut("PUBLISHER"),
        files_column,
        Right("ROWS"),
        Right("DEVIATING"),
        Left("SHARED"),
    ]);
    let mut attached_by = BTreeMap::new();
    for Included { origin, files, rows, deviating_rows, issued_at } in included {
        table.row([
            origin.dataset.short(),
            origin.publisher.clone(),
            files,
            number(rows),
            number(deviating_rows),
            moment(issued_at),
        ]);
        if origin.attached {
            attached_by.insert(origin.dataset, &origin.agency_name);
        }
    }
    output.table(&table)?;

    for (dataset, lister) in attached_by {
        let id = dataset.short();
        output.line(&clean(&format!("{id} was attached by {lister}, not by its publisher")))?;
    }
    if is_by_dataset {
        output.suggest("`--json` lists every file");
    }
    Ok(())
}

/// A file, or all files of a dataset, whose rows are in the combined table.
struct Included<'a> {
    origin: &'a DataOrigin,
    /// The name of the file, or the number of files.
    files: String,
    rows: u64,
    deviating_rows: u64,
    issued_at: Timestamp,
}

impl<'a> Included<'a> {
    fn from_dataset(dataset: &'a CoveredDataset) -> Self {
        Self {
            origin: &dataset.origin,
            files: number(dataset.editions),
            rows: dataset.rows,
            deviating_rows: dataset.deviating_rows,
            issued_at: dataset.issued_at,
        }
    }

    fn from_file(CoveredEdition { edition, report }: &'a CoveredEdition) -> Self {
        Self {
            origin: &edition.origin,
            files: edition.file.clone(),
            rows: edition.rows,
            deviating_rows: report.deviating_rows,
            issued_at: edition.issued_at,
        }
    }
}

fn show_coverage(coverage: &Coverage, output: &mut Output) -> Result<(), Error> {
    output.line("")?;
    if coverage.editions.is_empty() && coverage.missing.is_empty() {
        return Ok(output.line("No dataset has joined it yet.")?);
    }
    let rows = count(coverage.rows, "row", "rows");
    let publishers = count(coverage.publishers, "publisher", "publishers");
    let partial = if coverage.partial { " (partial)" } else { "" };
    output.heading(&format!("{rows} from {publishers}{partial}"))?;
    output.field("licences", &coverage.licences.join(", "))?;
    if !coverage.editions.is_empty() {
        show_included(coverage, output)?;
    }

    if !coverage.missing.is_empty() {
        output.line("")?;
        output.heading("Missing")?;
        let mut table = Table::new([Left("DATASET"), Cut("PUBLISHER"), Cut("FILE"), Cut("REASON")]);
        for missing in &coverage.missing {
            let origin = &missing.origin;
            let file = missing.file.clone().unwrap_or_default();
            table.row([
                origin.dataset.short(),
                origin.publisher.clone(),
                file,
                missing.message.clone(),
            ]);
        }
        output.table(&table)?;
    }
    for warning in &coverage.warnings {
        output.warning(&warning.message.english);
    }
    Ok(())
}
