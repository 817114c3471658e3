//! How to reach the members.
//!
//! Invariant: every view that names a member's address gets it from [`Index::contact_of`].

use dela_os::clock::now;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::AgencyState;
use dela_protocol::dcat::{Resource, term};
use dela_protocol::federation::Standing;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::RecordKind;

use super::agencies::{cached, description};
use super::{Index, IndexError};

/// The longest e-mail address (RFC 5321).
const ADDRESS_BYTES_MAX: usize = 254;

/// A member, as the coordinator's list has it.
#[derive(Debug)]
#[non_exhaustive]
pub struct MemberContact {
    /// Its id.
    pub id: AgencyId,
    /// Its name.
    pub name: String,
    /// Its address for questions about data.
    pub email: Option<String>,
    /// The ten digits of its organisation number.
    pub organisation_number: Option<String>,
    /// The month in which it joined.
    pub since: String,
    /// Whether the council has suspended it.
    pub is_suspended: bool,
    /// The state of its catalogue, if this node has any of it.
    pub state: Option<AgencyState>,
    /// The number of its datasets.
    pub datasets: u64,
}

impl Index {
    /// Returns the present members by name.
    #[doc(hidden)]
    pub fn member_contacts(&self) -> Result<Vec<MemberContact>, IndexError> {
        self.demand_searchable()?;
        let federation = self.live_federation();
        let tallies = self.parts.search.tallies().map_err(IndexError::Search)?;

        let mut contacts = Vec::new();
        for member in self.current_members(now())? {
            let id = member.id;
            contacts.push(MemberContact {
                id,
                email: self.contact_of(&id)?,
                organisation_number: self.profile_number(&id)?,
                since: member.member_since().map_or_default(|month| month.to_string()),
                is_suspended: federation
                    .member(&id)
                    .is_some_and(|membership| membership.standing == Standing::Suspended),
                state: self.shown_catalogue(&id).map(|catalogue| self.state_of(&catalogue)),
                datasets: tallies.of(Some(&id)).map_or(0, |tally| tally.datasets),
                name: member.name,
            });
        }
        Ok(contacts)
    }

    /// Returns an agency's e-mail address: that of its profile, or else of a catalogue that it has
    /// described.
    #[doc(hidden)]
    pub fn contact_of(&self, agency: &AgencyId) -> Result<Option<String>, IndexError> {
        let Some(catalogue) = self.shown_catalogue(agency) else { return Ok(None) };
        cached(&self.caches.contacts, &catalogue, || match self.profile_email(agency)? {
            Some(email) => Ok(Some(email)),
            None => self.catalogue_email(agency),
        })
    }

    /// Returns the e-mail address in an agency's profile.
    pub(crate) fn profile_email(&self, agency: &AgencyId) -> Result<Option<String>, IndexError> {
        let entity = EntityId::of(agency, &profile_iri(agency));
        let Some(record) = self.reader().newest_of(agency, &entity)? else { return Ok(None) };
        let Some(profile) = description(&record)? else { return Ok(None) };
        let mut mailboxes = profile.entity_objects(term::FOAF_MBOX).iter();
        Ok(mailboxes.find_map(|mailbox| address_in(mailbox.text()?)))
    }

    fn catalogue_email(&self, agency: &AgencyId) -> Result<Option<String>, IndexError> {
        let marks = self.marks(agency)?;
        for record in self.reader().records_of_kind(agency, RecordKind::Catalogue) {
            let record = record?;
            if marks.is_listed(&record.entity()) || self.hidden().hides(&record.entity()) {
                continue;
            }
            let Some(described) = description(&record)? else { continue };
            let contacts = Resource::of(&described).contact_point;
            let mut addresses = contacts.iter().flat_map(|contact| &contact.email);
            if let Some(address) = addresses.find_map(|text| address_in(text)) {
                return Ok(Some(address));
            }
        }
        Ok(None)
    }
}

/// Returns the one address in a text or a `mailto:` IRI. It has nothing that could add a recipient or
/// a header when it is pasted or linked.
pub(super) fn address_in(text: &str) -> Option<String> {
    let encoded = text.trim().trim_start_matches("mailto:");
    let address = percent_encoding::percent_decode_str(encoded).decode_utf8().ok()?;
    let (user, domain) = address.split_once('@')?;
    let is_plain = |part: &str| {
        !part.is_empty() && part.chars().all(|c| c.is_alphanumeric() || "._+-'".contains(c))
    };
    let is_valid = address.len() <= ADDRESS_BYTES_MAX && is_plain(user) && is_plain(domain);
    is_valid.then(|| address.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_plain_address_is_a_contact() {
        assert_eq!(address_in("mailto:%C3%B6ppna@aby.example").unwrap(), "öppna@aby.example");
        for text in ["a@aby.example,b@aby.example", "mailto:a@aby.example?bcc=b", "aby.example"] {
            assert_eq!(address_in(text), None, "{text}");
        }
    }
}
