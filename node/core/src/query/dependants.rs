//! Finds what other members would lose if an agency left.

use std::collections::BTreeSet;

use dela_catalogue::calendar::Day;
use dela_os::clock::now;
use dela_protocol::api::CampaignSummary;
use dela_protocol::id::AgencyId;
use dela_tables::Sentence;

use super::specifications::Specification;
use super::{Index, IndexError, printable};

/// The most sentences about one agency, and the most characters of a title in them.
const SENTENCES_MAX: usize = 20;
const TITLE_CHARS_MAX: usize = 120;

impl Index {
    /// Returns a sentence about each thing of an agency's that the network shares, with its remedy.
    #[doc(hidden)]
    pub fn dependants(&self, agency: &AgencyId) -> Result<Vec<Sentence>, IndexError> {
        let today = Day::of(now()).to_string();
        let mut campaigns = self.campaigns()?;
        campaigns.retain(|campaign| campaign.deadline >= today);
        let author = agency.to_string();

        let mut sentences = Vec::new();
        for specification in self.specifications()? {
            if specification.agency == *agency {
                sentences.extend(self.specification_sentence(&specification, &campaigns)?);
            } else if self.population_publisher(&specification)? == Some(*agency) {
                sentences.push(population_sentence(&specification));
            }
        }
        sentences.extend(
            campaigns.iter().filter(|campaign| campaign.agency == author).map(campaign_sentence),
        );
        sentences.extend(self.listings_sentence(agency)?);

        if sentences.len() > SENTENCES_MAX {
            let omitted_count = sentences.drain(SENTENCES_MAX..).count();
            sentences.push(Sentence {
                swedish: format!("Därtill kommer {omitted_count} till."),
                english: format!("There are {omitted_count} more."),
            });
        }
        Ok(sentences)
    }

    fn specification_sentence(
        &self,
        specification: &Specification,
        campaigns: &[CampaignSummary],
    ) -> Result<Option<Sentence>, IndexError> {
        let conforming = self.conforming(&specification.keys)?;
        let mut followers: BTreeSet<_> = conforming.iter().map(|(agency, _)| *agency).collect();
        followers.remove(&specification.agency);
        let id = specification.id.to_string();
        let campaigns = campaigns.iter().filter(|campaign| campaign.specification == id).count();
        if followers.is_empty() && campaigns == 0 {
            return Ok(None);
        }

        let title = printable(&specification.title, TITLE_CHARS_MAX);
        let followers = followers.len();
        Ok(Some(Sentence {
            swedish: format!(
                "Specifikationen ”{title}” och dess gemensamma tabell upphör, om ingen annan medlem \
                 tar över den. Andra medlemmar som följer den: {followers}. Pågående kampanjer: \
                 {campaigns}."
            ),
            english: format!(
                "The specification “{title}” and its combined table end, unless another member \
                 takes it over (a handover). Other members that follow it: {followers}. Running \
                 campaigns: {campaigns}."
            ),
        }))
    }

    fn listings_sentence(&self, agency: &AgencyId) -> Result<Option<Sentence>, IndexError> {
        let publishers = self.listed_publishers()?;
        let with_one_lister = publishers.iter().filter(|publisher| publisher.datasets.len() == 1);
        let datasets: u64 =
            with_one_lister.filter_map(|publisher| publisher.datasets.get(agency)).sum();
        Ok((datasets > 0).then(|| Sentence {
            swedish: format!(
                "Listade datamängder som försvinner, om ingen annan medlem listar deras kataloger: \
                 {datasets}."
            ),
            english: format!(
                "Listed datasets that disappear, unless another member lists their catalogues: \
                 {datasets}."
            ),
        }))
    }
}

fn population_sentence(specification: &Specification) -> Sentence {
    let title = printable(&specification.title, TITLE_CHARS_MAX);
    Sentence {
        swedish: format!(
            "Jämförelser per invånare i ”{title}” upphör, om ingen annan medlem tar över \
             befolkningstabellen."
        ),
        english: format!(
            "Figures per inhabitant in “{title}” end, unless another member takes over the \
             population table."
        ),
    }
}

fn campaign_sentence(campaign: &CampaignSummary) -> Sentence {
    let title = printable(&campaign.title, TITLE_CHARS_MAX);
    Sentence {
        swedish: format!("Kampanjen ”{title}” upphör, om ingen annan medlem fortsätter den."),
        english: format!("The campaign “{title}” ends, unless another member continues it."),
    }
}
