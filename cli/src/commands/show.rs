//! `dela show`: prints one dataset with its distributions and provenance.

use std::collections::BTreeSet;

use clap::Args;
use dela_catalogue::prose::without_markup;
use dela_catalogue::vocabulary::{access_right, format, frequency, licence};
use dela_protocol::api::{
    DatasetKind, DatasetSpecifications, DatasetSummary, DatasetView, EarlierVersion, Proof,
    Provenance, Related, Relation,
};
use dela_protocol::api::{EntryListing, Extended};
use dela_protocol::dcat::{Contact, Distribution, Resource, Text};
use dela_protocol::edition::DataFile;

use super::tables;
use crate::args::Global;
use crate::client::ListedFile;
use crate::error::Error;
use crate::format::{OutputFormat, Profile};
use crate::lookup::DatasetName;
use crate::output::{Output, clean, moment, number, position, title};

/// Show a dataset, its download links and the agency that signed it
#[derive(Debug, Args)]
pub(crate) struct ShowArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// Print the dataset as RDF instead, in Turtle unless you give a format
    #[arg(
        long,
        value_name = "FORMAT",
        num_args = 0..=1,
        default_missing_value = "turtle",
        conflicts_with = "json"
    )]
    rdf: Option<OutputFormat>,
    /// Show the proof of who published the dataset, which can be verified without Dela
    #[arg(long, conflicts_with = "rdf")]
    proof: bool,
}

impl ShowArgs {
    pub(crate) fn run(mut self, global: &Global, output: &mut Output) -> Result<(), Error> {
        // The URL of a table's page may name a file, which does not matter here.
        self.dataset.take_file_from_url();
        let client = global.client();
        if let Some(format) = self.rdf {
            let id = self.dataset.resolve_full_id(&client)?;
            return Ok(output.stream(client.dataset_rdf(&id, format, Profile::default())?.body)?);
        }

        let id = self.dataset.resolve(&client)?;
        if self.proof {
            let answer = client.proof(&id)?;
            return output.json_or(&answer, |proof, output| show_proof(&id, proof, output));
        }

        let answer = client.dataset(&id)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let has_files = !answer.value.files.is_empty();
        let file_details =
            if has_files { client.file_list(&id, output.language())?.files } else { Vec::new() };
        let Extended { base: specifications, more: listing } = answer.extension();
        show(&answer.value, &file_details, &specifications, &listing, output)
    }
}

fn show(
    view: &DatasetView,
    file_details: &[ListedFile],
    specifications: &DatasetSpecifications,
    listing: &EntryListing,
    output: &mut Output,
) -> Result<(), Error> {
    let DatasetView { summary, resource, triples, related, files, earlier } = view;
    let languages = output.languages().to_vec();
    output.heading(&title(&summary.title, &languages, &summary.iri))?;
    if let Some(description) = Text::in_languages(&resource.description, &languages) {
        output.prose(&without_markup(description))?;
    }
    output.line("")?;

    show_summary(summary, listing, output)?;
    show_resource(resource, &languages, output)?;
    output.field("triples", &number(*triples))?;
    for distribution in &resource.distribution {
        show_distribution(distribution, &languages, output)?;
    }
    for file in files {
        show_file(file, file_details, output)?;
    }

    for specification in &specifications.specifications {
        let id = specification.id.short();
        let author = &specification.agency_name;
        output.field("specification", &format!("{id} {} ({author})", specification.title))?;
    }
    for iri in &listing.attached_to {
        let lister = &summary.agency_name;
        output.field("attached to", &format!("{iri}, by {lister} and not by its publisher"))?;
    }
    show_related(related, &languages, output)?;
    show_origin(summary, earlier, output)?;

    let id = summary.id.short();
    if !files.is_empty() {
        output.suggest(&format!("`dela replicas holders {id}` shows who else holds its files"));
    }
    output.suggest(&format!(
        "`dela export {id}` prints it as RDF, and `dela show {id} --proof` shows the proof"
    ));
    Ok(())
}

fn show_summary(
    summary: &DatasetSummary,
    listing: &EntryListing,
    output: &mut Output,
) -> Result<(), Error> {
    let kind = match summary.kind {
        DatasetKind::Dataset => "",
        DatasetKind::DataService => "data service",
        DatasetKind::DatasetSeries => "dataset series",
        DatasetKind::Catalogue => "catalogue",
        DatasetKind::Note => "note",
    };
    output.field("kind", &output.enum_label(summary, "kind", kind))?;
    if let Some(lister) = &listing.listed_by {
        output.field("belongs to", summary.publisher_name())?;
        output.field("listed by", lister)?;
    }
    output.field("id", &summary.id.to_string())?;
    output.field("iri", &summary.iri)?;
    output.field("changed", &summary.modified)?;
    output.field("licence", &summary.licences.join(", "))?;
    output.field("formats", &summary.formats.join(", "))?;
    Ok(output.field("themes", &summary.themes.join(", "))?)
}

/// Prints who signed the dataset, and its earlier versions.
fn show_origin(
    summary: &DatasetSummary,
    earlier: &[EarlierVersion],
    output: &mut Output,
) -> Result<(), Error> {
    output.line("")?;
    output.heading("Provenance")?;
    output.field("agency", &summary.agency_name)?;
    output.field("agency id", &summary.agency.to_string())?;
    show_provenance(&summary.provenance, output)?;
    for EarlierVersion { issued_at, record, .. } in earlier {
        output.field("earlier", &format!("{issued_at}  {}", record.short()))?;
    }
    Ok(())
}

/// Prints a shared file with the outlines of its newest edition.
fn show_file(file: &DataFile, listed: &[ListedFile], output: &mut Output) -> Result<(), Error> {
    output.field("file", &clean(&file.name))?;
    let listed = listed.iter().find(|listed| listed.name == file.name);
    if let Some(edition) = file.newest() {
        let no_table = listed.and_then(|listed| listed.no_table.as_deref());
        tables::print_outlines_or_reason(edition, no_table, output)?;
    }
    if let Some(listed) = listed {
        tables::print_file_details(listed, output)?;
    }
    Ok(())
}

/// Prints the related entries, such as series and services, with their ids.
fn show_related(related: &[Related], languages: &[&str], output: &mut Output) -> Result<(), Error> {
    for entry in related {
        let Related { relation, id, title: titles, .. } = entry;
        let label = match relation {
            Relation::Series => "in series",
            Relation::Member => "contains",
            Relation::Service => "served by",
            Relation::Served => "serves",
        };
        let id = id.short();
        let label = output.enum_label(entry, "relation", label);
        output.field(&label, &format!("{id}  {}", title(titles, languages, "")))?;
    }
    Ok(())
}

fn show_resource(
    resource: &Resource,
    languages: &[&str],
    output: &mut Output,
) -> Result<(), Error> {
    let keywords: Vec<&str> = resource.keyword.iter().map(|text| text.text.as_str()).collect();
    output.field("keywords", &keywords.join(", "))?;
    for publisher in &resource.publisher {
        let name = Text::in_languages(&publisher.name, languages);
        output.field("publisher", name.or(publisher.iri.as_deref()).unwrap_or_default())?;
    }
    for Contact { name, email, telephone, url } in &resource.contact_point {
        let details: Vec<&str> =
            [name, email, telephone, url].into_iter().flatten().map(String::as_str).collect();
        output.field("contact", &details.join(", "))?;
    }

    output.field("places", &resource.spatial.join(", "))?;
    for period in &resource.temporal {
        let from = period.start.as_deref().unwrap_or("…");
        let to = period.end.as_deref().unwrap_or("…");
        output.field("period", &format!("{from} to {to}"))?;
    }

    let language = languages.first().copied().unwrap_or("en");
    for value in &resource.accrual_periodicity {
        output
            .field("updated", frequency(value).map_or(value, |concept| concept.label(language)))?;
    }
    for value in &resource.access_rights {
        output.field(
            "access",
            access_right(value).map_or(value, |concept| concept.label(language)),
        )?;
    }

    let lists = [
        ("page", &resource.landing_page),
        ("in series", &resource.in_series),
        ("serves", &resource.serves_dataset),
        ("endpoint", &resource.endpoint_url),
        ("described at", &resource.endpoint_description),
    ];
    for (name, values) in lists {
        for value in values {
            output.field(name, value)?;
        }
    }
    Ok(())
}

fn show_distribution(
    distribution: &Distribution,
    languages: &[&str],
    output: &mut Output,
) -> Result<(), Error> {
    output.line("")?;
    let name = Text::in_languages(&distribution.title, languages).unwrap_or("Distribution");
    output.heading(&clean(name))?;
    let formats = if distribution.format.is_empty() {
        &distribution.media_type
    } else {
        &distribution.format
    };
    let formats: BTreeSet<String> = formats.iter().map(|raw| format(raw).label).collect();
    output.field("format", &formats.into_iter().collect::<Vec<_>>().join(", "))?;
    output.field("bytes", distribution.byte_size.as_deref().unwrap_or_default())?;
    let licences = distribution.license.iter().map(|raw| licence(raw).label);
    output.field("licence", &licences.collect::<Vec<_>>().join(", "))?;
    for url in &distribution.download_url {
        output.field("download", url)?;
    }
    for url in distribution.access_url.iter().filter(|url| !distribution.download_url.contains(url))
    {
        output.field("access", url)?;
    }
    Ok(())
}

fn show_provenance(provenance: &Provenance, output: &mut Output) -> Result<(), Error> {
    let signature = if provenance.signature_valid { "valid" } else { "NOT VALID" };
    output.field("signature", signature)?;
    output.field("key", &provenance.key)?;
    output.field("record", &provenance.record.to_string())?;
    output.field("position", &position(provenance.position))?;
    output.field("signed", &moment(provenance.issued_at))?;
    let confirmed = match (provenance.confirmed_at, provenance.stale) {
        (Some(at), false) => moment(at),
        (Some(at), true) => format!("{}, and overdue: it may be out of date", moment(at)),
        (None, _) => "not yet".to_owned(),
    };
    output.field("confirmed", &confirmed)?;
    if !provenance.signature_valid {
        output.warning("the signature of this record is invalid; do not rely on it");
    }
    Ok(())
}

fn show_proof(id: &str, proof: &Proof, output: &mut Output) -> Result<(), Error> {
    output.heading("Proof of publication")?;
    output.field("record", &proof.record.to_string())?;
    output.field("agency id", &proof.agency.to_string())?;
    output.field("key", &proof.key)?;
    let size_of_hex =
        |hex: &str| format!("{} bytes", number(u64::try_from(hex.len() / 2).unwrap_or(0)));
    output.field("signed bytes", &size_of_hex(&proof.cose_sign1))?;
    output.field("external aad", &proof.external_aad)?;
    output.field("statements", &number(proof.statements.len() as u64))?;
    output.field("head", &size_of_hex(&proof.head))?;
    output.suggest(&format!("`dela export {id} --proof -o proof.json` saves the complete proof"));
    Ok(())
}
