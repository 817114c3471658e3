//! The flags with which `dela put` and `dela publish` name specifications and a publisher, and the
//! report on how a file conforms.

use std::io;

use clap::Args;
use dela_protocol::api::{FileConformance, NewDatasetDetails};

use super::parse_name;
use crate::client::Client;
use crate::output::{Output, clean, count, number};

/// How many kinds of deviation are printed; `--json` has them all.
const DEVIATIONS_SHOWN_MAX: usize = 5;

#[derive(Debug, Args)]
pub(in crate::commands) struct JoiningArgs {
    /// Join the specification with this IRI or id, so that the dataset's rows are part of its
    /// combined table (can be repeated)
    #[arg(long, value_name = "IRI", value_parser = parse_name)]
    pub(in crate::commands) conforms_to: Vec<String>,
    /// Name the organisation that the dataset is published for [default: your agency]
    #[arg(long, value_name = "NAME")]
    publisher: Option<String>,
    /// Set the IRI of that organisation [default: derived from your agency and the name]
    #[arg(long, value_name = "IRI", requires = "publisher")]
    publisher_iri: Option<String>,
    #[arg(
        help = "Set the type of that organisation, such as LocalAuthority, RegionalAuthority or \
                Company [default: LocalAuthority for a Swedish municipality]",
        long,
        value_name = "TYPE",
        requires = "publisher"
    )]
    publisher_type: Option<String>,
}

impl JoiningArgs {
    pub(in crate::commands) fn details(&self) -> NewDatasetDetails {
        let mut details = NewDatasetDetails::default();
        details.conforms_to.clone_from(&self.conforms_to);
        details.publisher.clone_from(&self.publisher);
        details.publisher_iri.clone_from(&self.publisher_iri);
        details.publisher_type.clone_from(&self.publisher_type);
        details
    }
}

/// Prints how a file conforms to each specification, and where the combined table is.
pub(in crate::commands) fn show_conformance(
    reports: &[FileConformance],
    client: &Client,
    output: &mut Output,
) -> io::Result<()> {
    for report in reports {
        let title = clean(&report.title);
        output.line("")?;
        output.heading(&format!("Specification \"{title}\""))?;
        if report.usable {
            let rows = match report.deviating_rows {
                0 => format!("{}, without deviations", number(report.rows)),
                deviating => {
                    format!("{}, of which {} deviate", number(report.rows), number(deviating))
                }
            };
            output.field("rows", &rows)?;
        }

        output.field("missing", &report.missing_required.join(", "))?;
        output.field("not used", &report.unmatched.join(", "))?;
        if report.usable {
            for deviation in report.deviations.iter().take(DEVIATIONS_SHOWN_MAX) {
                let cells = count(deviation.cells, "cell", "cells");
                let text = format!("{}: {} ({cells})", deviation.column, deviation.message);
                output.field("deviation", &text)?;
            }
        }

        let page = client.node().link_to(&format!("/specification/{}", report.specification));
        output.field("combined", &page)?;
        if !report.usable {
            output.warning(&format!(
                "the file has too few of the columns of \"{title}\", so its rows are left out of \
                 the combined table"
            ));
            let id = report.specification.short();
            output.suggest(&format!("`dela spec show {id}` lists the columns"));
        } else if report.deviations.len() > DEVIATIONS_SHOWN_MAX {
            output.suggest("`--json` lists all kinds of deviation");
        }
    }
    Ok(())
}
