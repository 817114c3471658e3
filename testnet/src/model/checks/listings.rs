//! Checks that listed rows count once, stay at their URLs, and go when their owner removes them.

use super::Check;
use crate::model::operation::NODES;
use crate::model::state::Standing;
use crate::model::system::{LISTED_FILES, items, text};
use crate::model::violation::Invariant;

impl Check<'_> {
    pub(super) fn check_listings(self) -> anyhow::Result<()> {
        let model = self.model;
        let is_member = model.nodes[self.node].standing == Standing::Member;
        if model.listing.involved.is_empty() || !model.is_calm() || !is_member {
            return Ok(());
        }

        self.system.wait(|| self.check_listed_sum())?;
        // A listing that has given way gets no id for a new IRI.
        let listers = model.listing.listers.iter();
        for id in listers.filter_map(|lister| self.system.listings.get(&(*lister, 0))) {
            let path = format!("/api/v1/datasets/{id}/rows");
            self.system.wait(|| {
                let response = self.system.apis[self.node].get(&path)?;
                let (word_in_first_file, _) = LISTED_FILES[0];
                let has_rows = String::from_utf8_lossy(&response.body).contains(word_in_first_file);
                Invariant::NothingLost.require(has_rows, || response.to_string())
            })?;
        }
        if model.listing.is_file_removed { self.check_removed_listed_file() } else { Ok(()) }
    }

    fn check_listed_sum(self) -> anyhow::Result<()> {
        let model = self.model;
        let is_listed = !model.active_listers().is_empty();
        let is_catalogue_harvested = is_listed || model.owner_publishes();
        let file_count = if !is_catalogue_harvested {
            usize::from(model.owner_has_upload())
        } else if model.listing.is_file_removed {
            1
        } else {
            LISTED_FILES.len()
        };
        let expected: u64 = LISTED_FILES[..file_count].iter().map(|(_, sum)| sum).sum();

        let path = format!(
            "/api/v1/specifications/{}/rows?granted__sum",
            self.system.listed_specification
        );
        let answer = self.system.apis[self.node].get(&path)?.json()?;
        let sum = answer["rows"][0]["granted__sum"].as_u64().unwrap_or(0);
        // Until the lister answers, both count, and the sum says so.
        let warns_of_double_count = items(&answer["warnings"])
            .iter()
            .any(|warning| warning["code"] == "listed-and-published");
        let (_, uploaded_sum) = LISTED_FILES[0];
        let counts_upload_twice = model.owner_has_upload() && sum == expected + uploaded_sum;
        let is_right = if is_listed && model.owner_publishes() {
            sum == 2 * expected && warns_of_double_count
        } else if is_listed && counts_upload_twice {
            // Only its name shows that an unconfirmed member is the listed organisation.
            model.listing.is_owner_renamed || self.listers_have_problem()?
        } else {
            sum == expected
        };
        Invariant::OneAnswer.require(is_right, || {
            format!(
                "{path} at {} gives {sum} for files with {expected}: {answer}",
                NODES[self.node]
            )
        })
    }

    /// Returns whether the lister has a problem about rows that may be counted twice.
    fn listers_have_problem(self) -> anyhow::Result<bool> {
        let mut has_problem = false;
        for lister in self.model.active_listers() {
            let list = self.system.apis[lister].read("/api/v1/problems")?;
            let mut ids = items(&list["problems"]).iter().map(|problem| text(&problem["id"]));
            has_problem |= ids.any(|id| id.starts_with("listing"));
        }
        Ok(has_problem)
    }

    fn check_removed_listed_file(self) -> anyhow::Result<()> {
        let (word, _) = LISTED_FILES[1];
        let removed_listings =
            self.system.listings.iter().filter(|((_, dataset), _)| *dataset == 1);
        let mut paths: Vec<String> = removed_listings
            .flat_map(|(_, id)| [format!("/api/v1/datasets/{id}/rows"), format!("/dataset/{id}")])
            .collect();
        paths.push(format!("/api/v1/specifications/{}/rows", self.system.listed_specification));
        paths.push(format!("/api/v1/datasets?q={word}"));
        paths.iter().try_for_each(|path| {
            self.system.wait(|| {
                let response = self.system.apis[self.node].get(path)?;
                let is_served =
                    String::from_utf8_lossy(&response.body).contains(&format!("{word} AB"));
                Invariant::NothingPrivate.require(!is_served, || response.to_string())
            })
        })
    }
}
