//! `dela contract`: shows a file's contract, and relaxes or enforces its rules.

use clap::Args;

use crate::args::{Global, TokenArgs};
use crate::client::{ContractChange, FileContract};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Output, clean};

/// Show or relax the rules for a file's next edition
///
/// A job, a link or a guarded upload publishes an edition only if it follows the file's contract: the
/// approved columns, types and units, and bounds that are learnt from the accepted editions. Accepting
/// a held edition updates the contract. Relax a rule only if it keeps holding healthy editions.
#[derive(Debug, Args)]
pub(crate) struct ContractArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// The name of the file, if the dataset has several
    #[arg(value_name = "FILE")]
    file: Option<String>,
    /// Turn off this rule, such as `rows`; can be repeated
    #[arg(long, value_name = "RULE", value_delimiter = ',')]
    relax: Vec<String>,
    /// Turn this rule on again; can be repeated
    #[arg(long, value_name = "RULE", value_delimiter = ',')]
    enforce: Vec<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl ContractArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let change = ContractChange { relax: &self.relax, enforce: &self.enforce };
        let dataset = self.dataset.resolve_own(&client)?;
        output.json_or(
            &client.contract(&dataset, self.file.as_deref(), &change, output.language())?,
            show,
        )
    }
}

fn show(contract: &FileContract, output: &mut Output) -> Result<(), Error> {
    if contract.rules.is_empty() {
        output.say("the file has no table, and so no rules");
    }
    for rule in &contract.rules {
        let state = match (rule.is_relaxed, rule.is_relaxed_by_guard) {
            (true, _) => "(relaxed) ",
            (false, true) => "(relaxed by `dela held guard`) ",
            (false, false) => "",
        };
        output.field(&clean(&rule.rule), &format!("{state}{}", clean(&rule.text)))?;
    }
    Ok(())
}
