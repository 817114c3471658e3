//! A generated federation with two years of history. The names are those of real municipalities,
//! so that they appear on the map, and everything else is fictional.

use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Context as _;
use dela_catalogue::calendar::Day;
use dela_catalogue::municipalities;
use dela_protocol::campaign::CampaignBody;
use dela_protocol::counts::{Counts, Uses};
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::edition::{DataFile, Edition, Editions, TableOutline};
use dela_protocol::id::{EntityId, FileId, Sha256};
use dela_protocol::note::{Note, NoteKind, RequestState};
use dela_protocol::record::{RecordKind, Statement};
use dela_protocol::specification::SpecificationBody;
use dela_protocol::store::conformance::Publisher;
use dela_protocol::summary::MonthlySummary;
use dela_protocol::time::Timestamp;
use dela_tables::specification::Definition;

use crate::bench::pages::profile;
use crate::sample::joined::LEDGER;

/// The number of this month. Nobody is a member in month 0.
pub(super) const NOW: usize = 25;

/// The figures of a summary, as the protocol reference lists them.
const SIGNED: &str = "datasets open machine_readable open_and_machine_readable scheduled fresh \
    licensed dcat_ap download_url access_url high_value geospatial environment meteorological \
    statistics companies mobility reuses requests_answered requests_waiting dcat_ap_mandatory \
    download_or_api open_format";

/// The first three codes are parts of their categories.
const CATEGORIES: [(&str, &str); 6] = [
    ("geospatial", "c_c3de25e4"),
    ("environment", "c_63b37dd4"),
    ("meteorological", "c_d13a4420"),
    ("statistics", "c_e1da4e07"),
    ("companies", "c_a9135398"),
    ("mobility", "c_b79e35eb"),
];

const CATEGORY: &str = "http://data.europa.eu/r5r/hvdCategory";
const LEGISLATION: &str = "http://data.europa.eu/r5r/applicableLegislation";
const REGULATION: &str = "http://data.europa.eu/eli/reg_impl/2023/138/oj";
const CC0: &str = "http://creativecommons.org/publicdomain/zero/1.0/";
const AUTHORITY: &str = "http://publications.europa.eu/resource/authority";

pub(super) struct Agency {
    pub(super) publisher: Publisher,
    pub(super) name: String,
    pub(super) joined: usize,
    /// Whether it signs summaries, which a node of release 0.2.0 does not.
    pub(super) signs: bool,
    /// The month of each dataset and note, and the figures that should count it.
    entries: Vec<(usize, Vec<&'static str>)>,
    pub(super) statements: Vec<Statement>,
}

pub(super) struct Model {
    pub(super) now: Timestamp,
    pub(super) months: Vec<String>,
    pub(super) agencies: Vec<Agency>,
    pub(super) specification: EntityId,
}

impl Agency {
    pub(super) fn count(&self, figure: &str, month: usize) -> u32 {
        self.entries
            .iter()
            .map(|(added, figures)| u32::from(*added <= month && figures.contains(&figure)))
            .sum()
    }

    fn add_notes(&mut self, number: usize) -> anyhow::Result<()> {
        let note = |kind: NoteKind| {
            Note::new(format!("https://data.example/{number}/{}", kind.name()), kind)
        };
        let request = note(NoteKind::Request);
        let is_answered = number.is_multiple_of(3);
        let answer = Note {
            about: vec![request.iri.clone()],
            state: number.is_multiple_of(2).then_some(RequestState::Planned),
            ..note(NoteKind::Answer)
        };
        self.statements.extend([request.statement()?, note(NoteKind::Use).statement()?]);
        self.statements.extend(is_answered.then_some(answer.statement()?));
        let state = if is_answered { "requests_answered" } else { "requests_waiting" };
        self.entries.push((self.joined.midpoint(NOW), vec![state, "reuses"]));
        Ok(())
    }

    fn add_history(&mut self, months: &[String], specification: EntityId) {
        for (month, month_name) in months.iter().enumerate().take(NOW).skip(self.joined) {
            let mut summary = MonthlySummary::new(
                month_name.clone(),
                SIGNED.split(' ').map(|figure| self.count(figure, month)).collect(),
            );
            summary.specifications.push((specification, self.count("follows", month)));
            self.statements.extend(self.signs.then(|| summary.statement()));
            let others = Uses { opened: 10 * month as u64, files: 3, tables: 1 };
            self.statements.push(
                Counts {
                    month: month_name.clone(),
                    datasets: Vec::new(),
                    others,
                    searches: Vec::new(),
                }
                .statement(),
            );
        }
    }
}

impl Model {
    pub(super) fn new(agency_count: usize, datasets: usize) -> anyhow::Result<Self> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis().try_into()?;
        let today = Day::of(Timestamp::from_millis(now));
        let day_of_each_month =
            core::iter::successors(Some(today), |day| Some(day.month_begin().before(1)));
        let mut months: Vec<_> =
            day_of_each_month.take(NOW + 1).map(|day| format!("{:.7}", day.to_string())).collect();
        months.reverse();

        let mut agencies = Vec::new();
        let mut next_dataset = 0;
        for (number, municipality) in municipalities::all().iter().take(agency_count).enumerate() {
            let joined = if number % 2 == 0 { 1 } else { 1 + number * 7 % NOW };
            let created = Timestamp::parse_rfc3339(&format!("{}-01T00:00:00Z", months[joined]));
            let publisher = Publisher::created_at(number as u64, created.context("invalid month")?);
            let name = format!("{} kommun", municipality.name);
            let statements = vec![profile(&publisher, &name)?];
            let mut agency = Agency {
                publisher,
                name,
                joined,
                signs: number % 29 != 2,
                entries: Vec::new(),
                statements,
            };

            // The sizes range from none to twice the mean.
            for index in 0..datasets.div_ceil(agency_count) * ((number + 1) % 5) / 2 {
                let follows_specification = index == 0 && number % 7 != 1;
                let (statement, figures) = dataset(next_dataset, follows_specification, today)?;
                let id = statement.entity(&agency.publisher.id());
                agency.statements.push(statement);
                agency.statements.extend(figures.contains(&"follows").then(|| shared_table(id)));
                let published_month = joined + next_dataset * 13 % (NOW + 1 - joined);
                agency.entries.push((published_month, figures));
                next_dataset += 1;
            }
            agency.add_notes(number)?;
            agencies.push(agency);
        }

        let author = agencies.first_mut().context("there are no municipalities")?;
        let mut body = SpecificationBody::default();
        LEDGER.title.clone_into(&mut body.title);
        body.iris = vec![LEDGER.iri.to_owned()];
        body.definition = Definition::import(LEDGER.schema.as_bytes(), &[])
            .ok()
            .context("invalid schema")?
            .0
            .encode();
        let statement = body.statement(&author.publisher.id());
        let specification = statement.entity(&author.publisher.id());

        let mut campaign =
            CampaignBody::new(specification, body.title, format!("{}-03-31", today.year() + 1));
        campaign.is_municipal = true;
        author.statements.extend([statement, campaign.statement()]);

        for agency in &mut agencies {
            agency.add_history(&months, specification);
        }
        Ok(Self { now: Timestamp::from_millis(now), months, agencies, specification })
    }
}

/// Announces a table, without which a dataset takes no part in a specification.
fn shared_table(dataset: EntityId) -> Statement {
    let edition = Edition {
        file: FileId::from_bytes([1; 32]),
        sha256: Sha256::from_bytes([1; 32]),
        bytes: 100,
        media_type: "text/csv".to_owned(),
        // Older than the description, whose date then decides whether the dataset is overdue.
        issued_at: Timestamp::from_millis(0),
        tables: vec![TableOutline { rows: 1, ..TableOutline::default() }],
    };
    Editions {
        dataset,
        files: vec![DataFile { name: "ledger.csv".to_owned(), editions: vec![edition] }],
    }
    .statement()
}

/// Returns a dataset, and the figures that its properties should add to.
fn dataset(
    number: usize,
    follows_specification: bool,
    today: Day,
) -> anyhow::Result<(Statement, Vec<&'static str>)> {
    let dataset = format!("https://data.example/{number}");
    let file = format!("https://data.example/{number}/file");
    let mut triples = Vec::new();
    let mut figures = Vec::new();
    let mut add = |subject: &str, property: &str, object, counted: &[&'static str]| {
        triples.push((Node::Iri(subject.to_owned()), property.to_owned(), object));
        figures.extend(counted);
    };
    let iri = |text: &str| Object::Iri(text.to_owned());
    let is_one_in = |step| number.is_multiple_of(step);

    add(&dataset, term::RDF_TYPE, iri("http://www.w3.org/ns/dcat#Dataset"), &["datasets"]);
    add(&dataset, term::DCTERMS_TITLE, Object::in_language(format!("Mätning {number}"), "sv"), &[]);
    if !is_one_in(17) {
        add(
            &dataset,
            term::DCTERMS_DESCRIPTION,
            Object::in_language("Påhittad.", "sv"),
            &["dcat_ap", "dcat_ap_mandatory"],
        );
    }
    if follows_specification {
        add(&dataset, term::DCTERMS_CONFORMS_TO, iri(LEDGER.iri), &["follows"]);
    }

    // A dataset that follows the specification shares a CSV file.
    if follows_specification || !is_one_in(11) {
        add(&dataset, term::DCAT_DISTRIBUTION, iri(&file), &[]);
        add(&file, term::RDF_TYPE, iri("http://www.w3.org/ns/dcat#Distribution"), &[]);
        add(&file, term::DCAT_ACCESS_URL, iri("https://data.example/"), &["access_url"]);
        if follows_specification || is_one_in(2) {
            let counted = ["download_url", "download_or_api"];
            add(&file, term::DCAT_DOWNLOAD_URL, iri("https://data.example/file"), &counted);
        }
        let (format, counted) = if is_one_in(3) && !follows_specification {
            ("PDF", vec![])
        } else {
            ("CSV", vec!["machine_readable", "open_format"])
        };
        add(&file, term::DCTERMS_FORMAT, iri(&format!("{AUTHORITY}/file-type/{format}")), &counted);
        if !is_one_in(5) {
            add(&file, term::DCTERMS_LICENSE, iri(CC0), &["open", "licensed"]);
        } else if is_one_in(2) {
            add(&file, term::DCTERMS_LICENSE, iri("https://data.example/terms"), &["licensed"]);
        }
    }

    if !is_one_in(4) {
        add(
            &dataset,
            term::DCTERMS_ACCRUAL_PERIODICITY,
            iri(&format!("{AUTHORITY}/frequency/MONTHLY")),
            &["scheduled"],
        );
        let (age, counted) = if is_one_in(7) { (50, None) } else { (40, Some("fresh")) };
        add(
            &dataset,
            term::DCTERMS_MODIFIED,
            Object::typed(today.before(age).to_string(), "http://www.w3.org/2001/XMLSchema#date"),
            counted.as_slice(),
        );
    }

    if let Some((name, code)) = CATEGORIES.get(number % 23) {
        add(&dataset, CATEGORY, iri(&format!("http://data.europa.eu/bna/{code}")), &[name]);
        add(&dataset, LEGISLATION, iri(REGULATION), &["high_value"]);
    }

    if figures.contains(&"open") && figures.contains(&"machine_readable") {
        figures.push("open_and_machine_readable");
    }
    Ok((Statement::describe(RecordKind::Dataset, &Description::new(&dataset, triples)?), figures))
}
