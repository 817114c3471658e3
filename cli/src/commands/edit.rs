//! `dela edit`: changes some fields of a dataset.

use clap::builder::NonEmptyStringValueParser as NonEmpty;
use clap::{Args, ValueEnum};
use dela_protocol::api::DatasetPatch;
use dela_protocol::dcat::Text;

use super::publish::distribution::{
    DistributionArgument, parse_distribution, parse_download, parse_url,
};
use super::publish::{parse_email, parse_text, show_outcome};
use crate::args::{Global, TokenArgs};
use crate::client::PublishOptions;
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::Output;

/// Change some fields of a dataset, and keep all others
///
/// Prints the values that were removed and added. A title or description replaces only the one in its
/// language. Making a dataset restricted or non-public moves its files to the trash.
#[derive(Debug, Args)]
pub(crate) struct EditArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// Set the title; a suffix such as @sv gives the language (can be repeated)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    title: Vec<Text>,
    /// Set the description (can be repeated, once per language)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    description: Vec<Text>,
    /// Add a keyword (can be repeated)
    #[arg(long, alias = "keyword", value_name = "TEXT[@LANG]", value_parser = parse_text)]
    add_keyword: Vec<Text>,
    /// Remove a keyword (can be repeated)
    #[arg(long, value_name = "TEXT[@LANG]", value_parser = parse_text)]
    remove_keyword: Vec<Text>,
    /// Replace the themes: an EU code or label such as ENVI, or an IRI (can be repeated)
    #[arg(long, value_parser = NonEmpty::new())]
    theme: Vec<String>,
    /// Set the licence: a name such as CC0 or 'CC BY 4.0', or an IRI
    #[arg(long, alias = "license", value_parser = NonEmpty::new())]
    licence: Option<String>,
    /// Set the access rights: public, restricted or non-public
    #[arg(long, alias = "access", value_name = "RIGHTS", value_parser = NonEmpty::new())]
    access_rights: Option<String>,
    /// Set how often the data are updated, such as daily, monthly or annual
    #[arg(long, value_parser = NonEmpty::new())]
    frequency: Option<String>,
    /// Set the name of the contact point
    #[arg(long, value_name = "NAME", value_parser = NonEmpty::new())]
    contact_name: Option<String>,
    /// Set the e-mail address of the contact point
    #[arg(long, value_name = "EMAIL", value_parser = parse_email)]
    contact_email: Option<String>,
    /// Set the URL of a web page about the dataset
    #[arg(long, value_name = "URL", value_parser = parse_url)]
    landing_page: Option<String>,
    /// Replace the specifications that it follows, by IRI or id (can be repeated)
    #[arg(long, value_name = "SPEC", value_parser = NonEmpty::new())]
    conforms_to: Vec<String>,
    /// Add a distribution by its access URL, with an optional format (can be repeated)
    #[arg(long, alias = "distribution", value_name = "URL[,FORMAT]", value_parser = parse_distribution)]
    add_distribution: Vec<DistributionArgument>,
    /// Add a distribution by its download URL, with an optional format (can be repeated)
    #[arg(long, alias = "download", value_name = "URL[,FORMAT]", value_parser = parse_download)]
    add_download: Vec<DistributionArgument>,
    /// Remove the distributions with this URL (can be repeated)
    #[arg(long, alias = "remove-download", value_name = "URL")]
    remove_distribution: Vec<String>,
    /// Remove all values of a field (can be repeated)
    #[arg(long, value_name = "FIELD")]
    clear: Vec<OptionalField>,
    /// Show the changes without publishing them
    #[arg(long)]
    dry_run: bool,
    /// Refuse the change if `dela check` would report errors
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum OptionalField {
    Keyword,
    Theme,
    Licence,
    Frequency,
    Contact,
    LandingPage,
    ConformsTo,
    Distribution,
}

impl EditArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let patch = self.patch(output);
        if patch == DatasetPatch::default() {
            return Err(Error::usage("no field to change is given")
                .hint("add a flag such as --title or --licence; `dela edit --help` lists them"));
        }
        let client = global.writing_client(&self.token, output);
        let id = self.dataset.resolve_own(&client)?;
        let options = PublishOptions { strict: self.strict, language: output.request_language() };
        let answer =
            client.edit(&id, &patch, options, self.dry_run).map_err(|error| {
                match error.status() {
                    Some(405) => Error::refused("the node is too old to edit single fields")
                        .hint("upgrade it, or edit the dataset in its web UI"),
                    _ => error.into(),
                }
            })?;
        output.json_or(&answer, |report, output| {
            show_outcome(report, &answer.extension(), output)?;
            output.summarise_findings(report);
            if self.dry_run {
                output.suggest(
                    "nothing was changed; repeat the command without --dry-run to publish",
                );
            }
            Ok(())
        })
    }

    fn patch(&self, output: &mut Output) -> DatasetPatch {
        // In a patch, `None` leaves a field as it is, and an empty value clears it.
        let clears = |field| self.clear.contains(&field);
        let text_change = |value: &Option<String>, field| {
            if value.is_none() && clears(field) { Some(String::new()) } else { value.clone() }
        };
        let list_change = |values: &[String], field| {
            if values.is_empty() && !clears(field) { None } else { Some(values.to_vec()) }
        };

        let mut patch = DatasetPatch::default();
        patch.title = Some(self.title.clone()).filter(|texts| !texts.is_empty());
        patch.description = Some(self.description.clone()).filter(|texts| !texts.is_empty());
        patch.keyword = clears(OptionalField::Keyword).then(Vec::new);
        patch.add_keyword.clone_from(&self.add_keyword);
        patch.remove_keyword.clone_from(&self.remove_keyword);
        patch.theme = list_change(&self.theme, OptionalField::Theme);
        patch.conforms_to = list_change(&self.conforms_to, OptionalField::ConformsTo);
        patch.licence = text_change(&self.licence, OptionalField::Licence);
        patch.access_rights.clone_from(&self.access_rights);
        patch.frequency = text_change(&self.frequency, OptionalField::Frequency);

        patch.contact_name = text_change(&self.contact_name, OptionalField::Contact);
        patch.contact_email = text_change(&self.contact_email, OptionalField::Contact);
        patch.landing_page = text_change(&self.landing_page, OptionalField::LandingPage);

        patch.distribution = clears(OptionalField::Distribution).then(Vec::new);
        patch.remove_distribution.clone_from(&self.remove_distribution);
        for added in self.add_distribution.iter().chain(&self.add_download) {
            if let Some(warning) = &added.warning {
                output.warning(warning);
            }
            patch.add_distribution.push(added.distribution.clone());
        }
        patch
    }
}
