//! Lists the notices that members have posted.
//!
//! Invariant: a notice is shown until its day has ended, and only while its author is a member.

use dela_catalogue::calendar::Day;
use dela_os::clock::now;
use dela_protocol::api::NoticeSummary;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::NOTICES_PER_AGENCY_MAX;
use dela_protocol::notice::NoticeBody;
use dela_protocol::record::{Record, RecordKind};
use parking_lot::Mutex;

use super::record_cache::{Extract, RecordCache};
use super::{Index, IndexError};

#[derive(Debug, Default)]
pub(super) struct Cache(Mutex<RecordCache<NoticeDay>>);

#[derive(Debug)]
struct NoticeDay(String);

impl Extract for NoticeDay {
    const KIND: RecordKind = NoticeBody::KIND;

    fn of(record: &Record) -> Option<Self> {
        Some(Self(NoticeBody::of(record)?.day))
    }
}

impl Index {
    /// Returns the notices whose day has not passed, by day.
    #[doc(hidden)]
    pub fn notices(&self) -> Result<Vec<NoticeSummary>, IndexError> {
        let today = Day::of(now()).to_string();
        let mut days = self.caches.notices.0.lock();
        days.update(self.reader())?;

        let mut notices = Vec::new();
        let of_members = days.records.iter().filter(|(agency, _)| self.is_present(agency));
        for (agency, days_by_id) in of_members {
            let mut coming: Vec<_> =
                days_by_id.iter().filter(|(_, NoticeDay(day))| *day >= today).collect();
            coming.sort_by_key(|(_, NoticeDay(day))| day);
            coming.truncate(NOTICES_PER_AGENCY_MAX);

            for (id, _) in coming.into_iter().filter(|(id, _)| !self.hidden().hides(id)) {
                let record = self.reader().newest_of(agency, id)?;
                if let Some(body) = record.as_ref().and_then(NoticeBody::of) {
                    notices.push(self.notice_summary(agency, body)?);
                }
            }
        }
        notices.sort_by(|one, other| (&one.day, &one.id).cmp(&(&other.day, &other.id)));
        Ok(notices)
    }

    pub(crate) fn notice_summary(
        &self,
        agency: &AgencyId,
        body: NoticeBody,
    ) -> Result<NoticeSummary, IndexError> {
        let mut summary = NoticeSummary::default();
        summary.id = EntityId::of(agency, &body.iri()).to_string();
        summary.agency = agency.to_string();
        summary.agency_name = self.profile(agency)?.name;
        summary.title = body.title;
        summary.day = body.day;
        summary.text = body.text;
        Ok(summary)
    }
}
