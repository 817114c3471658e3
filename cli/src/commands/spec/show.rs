//! `dela spec show`: prints a specification's columns, and the datasets that take part.

use std::collections::BTreeMap;

use clap::Args;
use dela_protocol::api::SpecificationView;

use super::{explain, parse_name};
use crate::args::Global;
use crate::client::Coverage;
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
        let coverage = output.with_spinner("The node is combining the files", || {
            client.specification_coverage(&answer.value.id.to_string())
        })?;
        if output.is_json() {
            let members = answer.json.trim_end().strip_suffix('}').unwrap_or("{");
            return Ok(output.json(&format!("{members},\"coverage\":{}}}", coverage.json))?);
        }
        show_coverage(&coverage.value, output)?;
        let node = client.node().to_string();
        let page = format!("{}/specification/{}", node.trim_end_matches('/'), answer.value.id);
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
        let mut table = Table::new([
            Left("DATASET"),
            Cut("PUBLISHER"),
            Cut("FILE"),
            Right("ROWS"),
            Right("DEVIATING"),
            Left("SHARED"),
        ]);
        for one in &coverage.editions {
            let (edition, origin) = (&one.edition, &one.edition.origin);
            table.row([
                origin.dataset.short(),
                origin.publisher.clone(),
                edition.file.clone(),
                number(edition.rows),
                number(one.report.deviating_rows),
                moment(edition.issued_at),
            ]);
        }
        output.table(&table)?;
        let origins = coverage.editions.iter().map(|one| &one.edition.origin);
        let attached: BTreeMap<_, _> = origins
            .filter(|origin| origin.attached)
            .map(|origin| (origin.dataset, origin))
            .collect();
        for (dataset, origin) in attached {
            let id = dataset.short();
            let lister = &origin.agency_name;
            output.line(&crate::output::clean(&format!(
                "{id} was attached by {lister}, not by its publisher"
            )))?;
        }
    }

    if !coverage.missing.is_empty() {
        output.line("")?;
        output.heading("Missing")?;
        let mut table = Table::new([Left("DATASET"), Cut("PUBLISHER"), Cut("FILE"), Cut("REASON")]);
        for one in &coverage.missing {
            let (origin, file) = (&one.origin, one.file.clone().unwrap_or_default());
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
