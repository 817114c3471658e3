//! Client methods for listed sources, organisations and attachments.

use dela_protocol::api::{
    AttachmentReport, CandidateList, CataloguePreview, Extended, LinkList, ListingSettings,
    MemberConfirmation, NewAttachment, NewSource, OrganisationAlias, OrganisationExclusion,
    OrganisationList, OrganisationReport, Source, SourceChange, Takeover, TakeoverReport,
};
use ureq::http::Method;

use super::{ApiResult, Client, flag_parameter};

impl Client {
    /// `POST /api/v1/source-previews`: tells whose datasets a catalogue has.
    pub(crate) fn preview_source(&self, address: &str) -> ApiResult<CataloguePreview> {
        self.call(Method::POST, &["source-previews"], &[("address", address)])
    }

    /// Like [`Self::add_source`], with the settings that say whose catalogue it is.
    pub(crate) fn add_source_with(
        &self,
        base: &NewSource,
        more: &ListingSettings,
    ) -> ApiResult<Source> {
        self.call_with(Method::POST, &["sources"], &[], &Extended { base, more })
    }

    /// Like [`Self::change_source`], with the settings that say whose catalogue it is.
    pub(crate) fn change_source_with(
        &self,
        id: &str,
        base: &SourceChange,
        more: &ListingSettings,
    ) -> ApiResult<Source> {
        self.call_with(Method::PATCH, &["sources", id], &[], &Extended { base, more })
    }

    /// Like [`Self::remove_source`], and can also withdraw the agency's own entries.
    pub(crate) fn remove_source_with(&self, id: &str, withdraw: bool) -> ApiResult<Source> {
        self.call(Method::DELETE, &["sources", id], flag_parameter("withdraw", withdraw).as_slice())
    }

    /// Like [`Self::links`], for the datasets that the agency lists for others.
    pub(crate) fn links_of_listed_datasets(&self, only_broken: bool) -> ApiResult<LinkList> {
        let mut query = vec![("listed", "true")];
        query.extend(flag_parameter("gone", only_broken));
        self.call(Method::GET, &["links"], &query)
    }

    /// Like [`Self::links`], for the agency's own datasets.
    pub(crate) fn links_of_own_datasets(&self, only_broken: bool) -> ApiResult<LinkList> {
        let mut query = vec![("listed", "false")];
        query.extend(flag_parameter("gone", only_broken));
        self.call(Method::GET, &["links"], &query)
    }

    /// `GET /api/v1/organisations`: returns the listed organisations.
    pub(crate) fn organisations(&self) -> ApiResult<OrganisationList> {
        self.get(&["organisations"], &[])
    }

    /// `POST /api/v1/organisations/aliases`: states that two names are one, or takes that back.
    pub(crate) fn set_alias(&self, alias: &OrganisationAlias) -> ApiResult<OrganisationAlias> {
        self.call_with(Method::POST, &["organisations", "aliases"], &[], alias)
    }

    /// `POST /api/v1/organisations/confirmations`: answers whether a member is a listed organisation.
    pub(crate) fn confirm_member(
        &self,
        answer: &MemberConfirmation,
    ) -> ApiResult<OrganisationReport> {
        self.call_with(Method::POST, &["organisations", "confirmations"], &[], answer)
    }

    /// `POST /api/v1/organisations/exclusions`: stops listing an organisation.
    pub(crate) fn exclude_organisation(
        &self,
        request: &OrganisationExclusion,
    ) -> ApiResult<OrganisationReport> {
        self.call_with(Method::POST, &["organisations", "exclusions"], &[], request)
    }

    /// `POST /api/v1/organisations/takeovers`: takes over the agency's listed datasets.
    pub(crate) fn take_over(&self, request: &Takeover) -> ApiResult<TakeoverReport> {
        self.call_with(Method::POST, &["organisations", "takeovers"], &[], request)
    }

    /// `GET /api/v1/attachment-candidates`: returns the listed datasets that resemble a specification.
    pub(crate) fn attachment_candidates(&self) -> ApiResult<CandidateList> {
        self.call(Method::GET, &["attachment-candidates"], &[])
    }

    /// `POST /api/v1/attachments`: attaches a listed dataset to a specification.
    pub(crate) fn attach(&self, new: &NewAttachment) -> ApiResult<AttachmentReport> {
        self.call_with(Method::POST, &["attachments"], &[], new)
    }

    /// `DELETE /api/v1/attachments/{id}`: detaches it again.
    pub(crate) fn detach(&self, dataset: &str, specification: &str) -> ApiResult<AttachmentReport> {
        self.call(Method::DELETE, &["attachments", dataset], &[("specification", specification)])
    }
}
