//! Posts and withdraws the agency's notices.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Language;
use dela_os::clock::now;
use dela_protocol::api::{NewNotice, NoticeSummary};
use dela_protocol::id::EntityId;
use dela_protocol::limits::{
    NOTICE_TEXT_CHARS_MAX as TEXT_MAX, NOTICE_TITLE_CHARS_MAX as TITLE_MAX, NOTICES_PER_AGENCY_MAX,
};
use dela_protocol::notice::NoticeBody;
use dela_protocol::record::Statement;
use dela_tables::has_identity_number;

use crate::publish::{PublishError, Publisher, refused};
use crate::query::{Index, IndexError};

/// The fewest digits of an id that name a notice.
const PREFIX_MIN: usize = 8;

impl Publisher {
    /// Posts a notice, or replaces the agency's earlier one with the same title.
    #[doc(hidden)]
    pub async fn post_notice(
        &self,
        new: NewNotice,
        language: Language,
    ) -> Result<NoticeSummary, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let prepared = self.blocking(move |Self { index, .. }| {
            let body = validate_notice(index, &new, language)?;
            Ok((body.statement(), index.notice_summary(&index.own(), body)?))
        });
        let (statement, summary) = prepared.await?;
        locked.send(vec![statement]).await?;
        Ok(summary)
    }

    /// Withdraws the agency's notice with this title, id or id prefix. Returns `None` if it has none.
    #[doc(hidden)]
    pub async fn withdraw_notice(&self, name: &str) -> Result<Option<NoticeSummary>, PublishError> {
        let name = name.to_owned();
        let locked = self.lock_for_publishing().await?;
        let lookup = self.blocking(move |Self { index, .. }| {
            let agency = index.own();
            let matches_name = |notice: &NoticeBody| {
                let id = EntityId::of(&agency, &notice.iri()).to_string();
                let is_id_prefix = name.len() >= PREFIX_MIN && id.starts_with(&name);
                notice.title == name || is_id_prefix
            };
            let Some(notice) = own_notices(index)?.into_iter().find(matches_name) else {
                return Ok(None);
            };
            Ok(Some((notice.iri(), index.notice_summary(&agency, notice)?)))
        });

        let Some((iri, summary)) = lookup.await? else { return Ok(None) };
        locked.send(vec![Statement::withdraw(&iri, "")]).await?;
        Ok(Some(summary))
    }

    /// Withdraws all of the agency's notices.
    pub(crate) async fn withdraw_notices(&self) -> Result<(), PublishError> {
        let locked = self.lock_for_publishing().await?;
        let notices = self.blocking(|this| Ok(own_notices(&this.index)?)).await?;
        if !notices.is_empty() {
            let withdrawals =
                notices.iter().map(|notice| Statement::withdraw(&notice.iri(), "")).collect();
            locked.send(withdrawals).await?;
        }
        Ok(())
    }
}

fn own_notices(index: &Index) -> Result<Vec<NoticeBody>, IndexError> {
    let mut notices = Vec::new();
    for record in index.reader().records_of_kind(&index.own(), NoticeBody::KIND) {
        notices.extend(NoticeBody::of(&record?));
    }
    Ok(notices)
}

fn validate_notice(
    index: &Index,
    new: &NewNotice,
    language: Language,
) -> Result<NoticeBody, PublishError> {
    let fail = |swedish: [&str; 2], english: [&str; 2]| {
        let [message, hint] = if language == Language::Swedish { swedish } else { english };
        Err(refused(message, hint))
    };

    let today = Day::of(now());
    let Some(day) = Day::from_typed(&new.day).filter(|day| *day >= today) else {
        return fail(
            ["dagen är inte ett kommande datum", "skriv ÅÅÅÅ-MM-DD"],
            ["the day is not a future date", "write it as YYYY-MM-DD"],
        );
    };

    let one_line = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let body = NoticeBody::new(day.to_string(), one_line(&new.title), one_line(&new.text));
    if !body.is_valid() {
        return fail(
            [
                "rubriken saknas, eller en text är för lång eller har styrtecken",
                &format!("rubriken får ha {TITLE_MAX} tecken och texten {TEXT_MAX}"),
            ],
            [
                "the title is missing, or a text is too long or has control characters",
                &format!("a title may have {TITLE_MAX} characters, and a text {TEXT_MAX}"),
            ],
        );
    }
    if has_identity_number(&body.title) || has_identity_number(&body.text) {
        return fail(
            ["texten verkar innehålla ett personnummer", "ta bort det"],
            ["the text seems to contain a personal identity number", "remove it"],
        );
    }

    // Past notices do not count towards the limit, and neither does one with the same title.
    let mut others = own_notices(index)?;
    others.retain(|other| other.day >= today.to_string() && other.title != body.title);
    if others.len() >= NOTICES_PER_AGENCY_MAX {
        return fail(
            [&format!("ni har redan {} anslag", others.len()), "ta ner ett först"],
            [&format!("the agency already has {} notices", others.len()), "withdraw one first"],
        );
    }
    Ok(body)
}
