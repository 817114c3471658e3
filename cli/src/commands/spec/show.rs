//! `dela spec show`: prints a specification's columns, and the datasets that take part.

use std::collections::BTreeMap;

use clap::Args;
use dela_protocol::api::{DataOrigin, SpecificationView};

use super::{explain, parse_name};
use crate::args::Global;
use crate::client::{Coverage, CoveredEdition, in_short_form};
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
            let answer = client.specification_schema(&self.name).map_err(explain)?;
            return Ok(output.json(&format!("{:#}", answer.value))?);
        }
        let answer = client.specification(&self.name).map_err(explain)?;
        if !output.is_json() {
            show(&answer.value, output)?;
        }
        let id = answer.value.id.to_string();
        let request = |query: &[(&str, &str)]| client.specification_coverage(&id, query);
        let is_whole = output.is_json();
        let coverage = output.with_spinner("The node is combining the files", || {
            if is_whole { request(&[]) } else { in_short_form(&[], request) }
        })?;
        if output.is_json() {
            // The coverage is added as the last field of the specification's JSON.
            let members = answer.json.trim_end().strip_suffix('}').unwrap_or("{");
            return Ok(output.json(&format!("{members},\"coverage\":{}}}", coverage.json))?);
        }
        show_coverage(&coverage.value, output)?;
        let page = client.node().link_to(&format!("/specification/{}", answer.value.id));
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
    let editions: u64 = coverage.datasets.iter().map(|dataset| dataset.editions).sum();
    let is_by_dataset = editions > coverage.editions.len() as u64;
    let mut table = Table::new([
        Left("DATASET"),
        Cut("PUBLISHER"),
        if is_by_dataset { Right("FILES") } else { Cut("FILE") },
        Right("ROWS"),
        Right("DEVIATING"),
        Left("SHARED"),
    ]);
    let mut attached = BTreeMap::new();
    let mut add = |origin: &DataOrigin, files, rows, deviating_rows, issued_at| {
        table.row([
            origin.dataset.short(),
            origin.publisher.clone(),
            files,
            number(rows),
            number(deviating_rows),
            moment(issued_at),
        ]);
        if origin.attached {
            attached.insert(origin.dataset, origin.agency_name.clone());
        }
    };
    if is_by_dataset {
        for one in &coverage.datasets {
            add(&one.origin, number(one.editions), one.rows, one.deviating_rows, one.issued_at);
        }
    } else {
        for CoveredEdition { edition, report } in &coverage.editions {
            let file = edition.file.clone();
            add(&edition.origin, file, edition.rows, report.deviating_rows, edition.issued_at);
        }
    }
    output.table(&table)?;

    for (dataset, lister) in attached {
        let id = dataset.short();
        output.line(&clean(&format!("{id} was attached by {lister}, not by its publisher")))?;
    }
    if is_by_dataset {
        output.suggest("`--json` lists every file");
    }
    Ok(())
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
        for one in &coverage.missing {
            let origin = &one.origin;
            let file = one.file.clone().unwrap_or_default();
            table.row([
                origin.dataset.short(),
                origin.publisher.clone(),
                file,
                one.message.clone(),
            ]);
        }
        output.table(&table)?;
    }
    for warning in &coverage.warnings {
        output.warning(&warning.message.english);
    }
    Ok(())
}
