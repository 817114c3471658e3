//! Tells a visitor that a dataset comes from another agency, or that its own is no longer a member.
//!
//! Invariant: a copy is called a handover only if the former publisher has signed its consent.

use dela_catalogue::language::Words;
use dela_core::query::{Index, IndexError};
use dela_protocol::api::DatasetView;
use dela_protocol::federation::Standing;
use dela_protocol::id::AgencyId;
use maud::{Html, html};

use crate::components::layout::Frame;
use crate::i18n::dataset as msg;

pub(crate) fn notices(
    frame: &Frame,
    index: &Index,
    view: &DatasetView,
) -> Result<Html, IndexError> {
    let agency = view.summary.agency;
    let sentence_naming = |words: Words, other: AgencyId| {
        let name = index.profile(&other)?.name;
        Ok::<_, IndexError>(html! {
            (frame.text(words)) " " a href=(frame.path(&format!("/agency/{other}"))) { (name) } "."
        })
    };
    let federation = index.live_federation();
    Ok(html! {
        @if let Some(copy) = index.copy_statement(&agency, &view.summary.id)? {
            @let has_consent = index.successor(&copy.other, &copy.other_entry())? == Some(agency);
            p.quiet { (sentence_naming(if has_consent { msg::HANDED_OVER } else { msg::COPIED }, copy.other)?) }
        }
        @if let Some(Standing::Revoked { successor, .. }) = federation.member(&agency).map(|member| &member.standing) {
            p.warning {
                (frame.text(msg::FORMER_MEMBER))
                @if let Some(successor) = successor { " " (sentence_naming(msg::SUCCESSOR, *successor)?) }
            }
        }
    })
}
