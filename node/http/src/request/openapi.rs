//! The parameters that several operations share, for the OpenAPI document. Handlers parse the
//! values themselves, through [`Parameters`](super::Parameters) and [`Segment`](super::Segment).

#![expect(dead_code, reason = "the fields exist only for the OpenAPI document")]

use utoipa::IntoParams;

#[derive(IntoParams)]
#[into_params(parameter_in = Path)]
pub(crate) struct DatasetPath {
    /// The dataset's id, the first 8 or more digits of its id, or its IRI, percent-encoded
    id: String,
}

#[derive(IntoParams)]
#[into_params(parameter_in = Path)]
pub(crate) struct SpecificationPath {
    /// The specification's id, the first 8 or more digits of its id, or an IRI that only it claims,
    /// percent-encoded
    id: String,
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct LanguageParameter {
    /// The language of messages and labels: sv or en (default: from Accept-Language, otherwise
    /// English)
    #[param(required = false)]
    language: String,
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct DryRunParameter {
    /// Preview the outcome without changing anything
    #[param(required = false)]
    dry_run: bool,
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct WithdrawFilesParameter {
    /// Also withdraw missing datasets that have uploaded files; their files move to the trash
    #[param(required = false)]
    withdraw_files: bool,
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct AgencyParameter {
    /// Only this agency: its id, or the first 8 or more digits (default: all agencies)
    #[param(required = false)]
    agency: String,
}

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ProfileParameter {
    /// The application profile: dcat-ap-se (as published, the default) or dcat-ap
    #[param(required = false)]
    profile: String,
}
