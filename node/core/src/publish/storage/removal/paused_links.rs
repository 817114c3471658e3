//! The links that are not fetched, because a person has removed their file.

use dela_os::clock::now;
use dela_protocol::api::{PausedLink, PausedLinkList};
use dela_protocol::id::EntityId;
use dela_protocol::removal::name_hash;

use crate::publish::{PublishError, Publisher, blocking};
use crate::query::DatasetName;

impl Publisher {
    /// Returns whether the link that delivers a file must not be fetched, because the file was
    /// removed and nobody has resumed the link. `name` is the link's own for the file.
    #[doc(hidden)]
    pub fn is_link_paused(&self, dataset: EntityId, name: &str) -> bool {
        self.own_files.own_removals().is_some_and(|set| {
            set.removals().any(|removal| removal.dataset == dataset && removal.is_linked)
                && set.is_paused(dataset, &self.name_of_link_file(dataset, name))
        })
    }

    /// Returns the name that a link's file has now.
    fn name_of_link_file(&self, dataset: EntityId, name: &str) -> String {
        let state = self.own_files.states.read(dataset);
        state.present_name(state.link_file(name).map(|file| file.key), name).to_owned()
    }

    /// Lists the paused links.
    #[doc(hidden)]
    pub fn paused_links(&self) -> PausedLinkList {
        if self.own_files.own_removals().is_none() {
            return PausedLinkList::default();
        }
        let links = self.index.links().declared().into_iter();
        let paused = links.filter(|link| self.is_link_paused(link.dataset, &link.file_name));
        let mut list = PausedLinkList::default();
        list.links
            .extend(paused.map(|link| PausedLink::new(link.dataset, link.file_name, link.address)));
        list
    }

    /// Resumes the paused links of a dataset, or the one that delivers the file `name`. Returns
    /// those links.
    #[doc(hidden)]
    pub async fn resume_links(
        &self,
        dataset: DatasetName,
        name: Option<String>,
    ) -> Result<PausedLinkList, PublishError> {
        let dataset = self.own_dataset(dataset).await?;
        let mut list = self.paused_links();
        list.links.retain(|link| {
            link.dataset == dataset && name.as_ref().is_none_or(|name| *name == link.name)
        });
        self.resume(&list.links).await?;
        Ok(list)
    }

    /// Resumes the paused links, except those whose files were removed as personal data.
    #[doc(hidden)]
    pub async fn resume_ordinary_links(&self) -> Result<(), PublishError> {
        let mut links = self.paused_links().links;
        let set = self.own_files.own_removals();
        links.retain(|link| {
            let name = name_hash(&self.name_of_link_file(link.dataset, &link.name));
            let had_personal_data = set.iter().flat_map(|set| set.removals()).any(|removal| {
                removal.is_personal_data && removal.dataset == link.dataset && removal.name == name
            });
            !had_personal_data
        });
        self.resume(&links).await
    }

    async fn resume(&self, links: &[PausedLink]) -> Result<(), PublishError> {
        if links.is_empty() {
            return Ok(());
        }

        let dataset_and_name =
            |link: &PausedLink| (link.dataset, self.name_of_link_file(link.dataset, &link.name));
        let files: Vec<_> = links.iter().map(dataset_and_name).collect();
        self.own_files.change_removals(|set| {
            for (dataset, name) in &files {
                set.resume(*dataset, name);
            }
        })?;
        self.save_removals().await?;

        let link_states = self.index.links().clone();
        let links = links.to_vec();
        blocking(move || {
            for link in links {
                link_states.update_file(&link.dataset, &link.name, |entry| entry.resume(now()))?;
            }
            link_states.refresh();
            Ok(())
        })
        .await
    }
}
