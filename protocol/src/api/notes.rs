//! API types for notes about data, their answers and their status.

use serde::{Deserialize, Serialize};

use super::short_forms;
use super::{ChangeKind, DatasetSummary, Finding};
use crate::dcat::Text;
use crate::id::{AgencyId, EntityId};
use crate::note::{Benefit, Note, NoteKind, RequestState};
use crate::time::Timestamp;

/// `GET /api/v1/notes`: a page of notes, most recently signed first, or best match first when
/// searching.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NoteList {
    /// The total number of notes. Absent when filtering by state, because the state is only
    /// computed for the notes that were examined.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub total: Option<u64>,
    /// The notes on this page. When filtering by state, a page may be shorter than requested even
    /// though more pages follow.
    pub notes: Vec<NoteSummary>,
    /// The cursor to pass as `after` for the next page. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<String>,
}

/// A note, with its signer and status.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NoteSummary {
    /// Its id in the federation.
    pub id: EntityId,
    /// The content of the note. In lists, each text is shortened to 500 characters.
    pub note: Note,
    /// The agency that signed it.
    pub agency: AgencyId,
    /// That agency's name.
    pub agency_name: String,
    /// When the note was signed, according to the agency.
    pub signed_at: Timestamp,
    /// The subjects of the note, as far as this node knows them, at most 10.
    pub subjects: Vec<Subject>,
    /// The datasets that the note gives as an answer, as far as this node knows them, at most 10.
    pub answered_with: Vec<Subject>,
    /// The number of answers to a request or question.
    pub answer_count: u64,
    /// The number of others who have joined the request by signing their own request for the same
    /// data.
    pub joined_count: u64,
    /// The status of a request, from the latest answer of the agency that it is addressed to. If it
    /// is addressed to no particular agency, any agency that shares such data can answer it, but
    /// none can decline it on behalf of the others.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub state: Option<RequestState>,
}

/// `GET /api/v1/notes/{id}`: one note and the responses to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NoteView {
    /// The fields of a list entry, with full texts.
    #[serde(flatten)]
    pub summary: NoteSummary,
    /// The latest 100 answers at most, oldest first.
    pub answers: Vec<NoteSummary>,
    /// The requests that joined this one, at most the latest 100.
    pub joined: Vec<NoteSummary>,
}

/// Something that a note refers to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Subject {
    /// Its IRI.
    pub iri: String,
    /// The kind of subject.
    pub kind: SubjectKind,
    /// Its identifier in the API: the id of an entry, note or agency, or the code of a theme.
    /// Absent if this node does not know the subject.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub id: Option<String>,
    /// Its title in each language.
    pub title: Vec<Text>,
    /// The agency that published the subject, or the agency itself if the subject is an agency.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agency: Option<AgencyId>,
}

/// The kind of a note's subject.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum SubjectKind {
    /// A dataset or other catalogue entry.
    Dataset,
    /// An agency.
    Agency,
    /// A theme from the EU vocabulary.
    Theme,
    /// Another note.
    Note,
    /// A subject that this node does not know.
    Unknown,
}

/// `POST /api/v1/notes`: a note for this node's agency to publish.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewNote {
    /// The kind of note.
    pub kind: NoteKind,
    /// The IRI of one of the agency's notes to replace. A new note gets an IRI derived from its
    /// content.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub iri: Option<String>,
    /// The title in each language. Optional for an answer.
    #[serde(default, deserialize_with = "short_forms::list")]
    pub title: Vec<Text>,
    /// The text in each language.
    #[serde(default, deserialize_with = "short_forms::list")]
    pub text: Vec<Text>,
    /// The subjects: IRIs or ids of datasets, notes or agencies, or theme codes. The agencies and
    /// themes of the datasets are added automatically.
    #[serde(default, deserialize_with = "short_forms::list")]
    pub about: Vec<String>,
    /// The author, if not the agency itself.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub creator: Option<String>,
    /// URLs of further information, or of the thing that the note describes.
    #[serde(default)]
    pub page: Vec<String>,
    /// The benefit that a use of data has brought.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub benefit: Option<Benefit>,
    /// The cost, in money or time.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub cost: Option<String>,
    /// For an answer, the new status of the request.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub state: Option<RequestState>,
    /// For an answer, the IRIs or ids of the datasets that contain the requested data.
    #[serde(default)]
    pub dataset: Vec<String>,
    /// The URL of a tool's source code repository.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub code_repository: Option<String>,
    /// The licence of a tool, as a short name or an IRI.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub licence: Option<String>,
}

impl From<Note> for NewNote {
    /// Returns the request that publishes a note again, for editing it.
    fn from(note: Note) -> Self {
        Self {
            kind: note.kind,
            iri: Some(note.iri),
            title: note.title,
            text: note.text,
            about: note.about,
            creator: note.creator,
            page: note.page,
            benefit: note.benefit,
            cost: note.cost,
            state: note.state,
            dataset: note.dataset,
            code_repository: note.code_repository,
            licence: note.license,
        }
    }
}

impl NewNote {
    /// Creates an empty note.
    pub fn new(kind: NoteKind) -> Self {
        Self {
            kind,
            iri: None,
            title: Vec::new(),
            text: Vec::new(),
            about: Vec::new(),
            creator: None,
            page: Vec::new(),
            benefit: None,
            cost: None,
            state: None,
            dataset: Vec::new(),
            code_repository: None,
            licence: None,
        }
    }
}

/// The result of publishing a [`NewNote`], with similar existing notes and datasets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NoteReport {
    /// Its id in the federation.
    pub id: EntityId,
    /// The note as it was signed, or would be signed.
    pub note: Note,
    /// The change that was made, or would be made. Absent if the agency has already published the
    /// same note.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub change: Option<ChangeKind>,
    /// Notes of the same kind that may be duplicates, at most 3.
    #[serde(default)]
    pub similar: Vec<NoteSummary>,
    /// Datasets that may answer the request or question, at most 3.
    #[serde(default)]
    pub datasets: Vec<DatasetSummary>,
}

/// Further fields of a [`NoteReport`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct NoteWarnings {
    /// Problems that do not stop the note, such as a personal identity number in its text.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub warnings: Vec<Finding>,
}
