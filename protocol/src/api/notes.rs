//! What people know about data: notes, what was said to them, and what became of them.

use serde::{Deserialize, Serialize};

use super::{ChangeKind, DatasetSummary, Finding};
use crate::dcat::Text;
use crate::id::{AgencyId, EntityId};
use crate::note::{Benefit, Note, NoteKind, RequestState};
use crate::time::Timestamp;

/// `GET /api/v1/notes`: notes, the last signed first, or what fits the words best.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NoteList {
    /// How many there are in all. Left out where they are narrowed by what became of them:
    /// that is only known of those that were looked at.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub total: Option<u64>,
    /// The notes of this page. Narrowed by what became of them, a page can have fewer than
    /// were asked for while more follow.
    pub notes: Vec<NoteSummary>,
    /// What to pass as `after` for the next page, if there is one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub next: Option<String>,
}

/// A note, who signed it, and what became of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NoteSummary {
    /// Its id in the federation.
    pub id: EntityId,
    /// What it says. In lists each text is shortened to 500 characters.
    pub note: Note,
    /// The agency that signed it.
    pub agency: AgencyId,
    /// That agency's name.
    pub agency_name: String,
    /// When the agency says it signed.
    pub signed_at: Timestamp,
    /// What it is about, as far as that is known here; at most 10.
    pub subjects: Vec<Subject>,
    /// The datasets that it names as an answer, as far as they are known here; at most 10.
    pub answered_with: Vec<Subject>,
    /// How many answers there are to a request or a question.
    pub answer_count: u64,
    /// How many have signed a request of their own to say that they wait for the same.
    pub joined_count: u64,
    /// What becomes of a request, as the agency that it is put to said last. Where it is put
    /// to nobody by name, whoever shares such data answers it, and nobody declines for others.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub state: Option<RequestState>,
}

/// `GET /api/v1/notes/{id}`: one note, with what was said to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NoteView {
    /// What lists show, with texts in full.
    #[serde(flatten)]
    pub summary: NoteSummary,
    /// The answers to it, the first signed first; at most the last 100.
    pub answers: Vec<NoteSummary>,
    /// The requests of those who wait for the same; at most the last 100.
    pub joined: Vec<NoteSummary>,
}

/// Something that a note names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Subject {
    /// Its IRI.
    pub iri: String,
    /// What it is.
    pub kind: SubjectKind,
    /// By what the API knows it: the id of an entry, a note or an agency, the code of a
    /// theme; nothing where it is not known here.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub id: Option<String>,
    /// What it is called.
    pub title: Vec<Text>,
    /// Whose it is: the agency itself, or the one that published it.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub agency: Option<AgencyId>,
}

/// What a note can be about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum SubjectKind {
    /// A dataset, or another entry of a catalogue.
    Dataset,
    /// An agency.
    Agency,
    /// A theme of the EU's vocabulary.
    Theme,
    /// Another note.
    Note,
    /// Something that is not known here.
    Unknown,
}

/// `POST /api/v1/notes`: something that the node's agency says about data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewNote {
    /// What it is.
    pub kind: NoteKind,
    /// The IRI of a note of the agency that this replaces; a new one has an IRI made from what
    /// it says.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub iri: Option<String>,
    /// Its titles; an answer needs none.
    #[serde(default)]
    pub title: Vec<Text>,
    /// What it says.
    #[serde(default)]
    pub text: Vec<Text>,
    /// What it is about: the IRI or the id of a dataset, a note or an agency, or the code of a
    /// theme. Whose data they are, and their themes, are added.
    #[serde(default)]
    pub about: Vec<String>,
    /// Who it comes from, where that is not the agency.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub creator: Option<String>,
    /// Where more can be read, or the thing itself is.
    #[serde(default)]
    pub page: Vec<String>,
    /// What a use has brought.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub benefit: Option<Benefit>,
    /// What it cost, in money or time.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub cost: Option<String>,
    /// In an answer: what becomes of the request.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub state: Option<RequestState>,
    /// In an answer: the datasets that have what was asked for, by IRI or id.
    #[serde(default)]
    pub dataset: Vec<String>,
    /// Where the code of a tool is.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub code_repository: Option<String>,
    /// The licence of a tool, by a short name or an IRI.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub licence: Option<String>,
}

impl NewNote {
    /// Makes a note that says nothing yet.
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

/// What became of a [`NewNote`], and what there is already.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NoteReport {
    /// Its id in the federation.
    pub id: EntityId,
    /// The note as it is signed, or would be.
    pub note: Note,
    /// What changed, or would; nothing where the agency has said so already.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub change: Option<ChangeKind>,
    /// Notes of the same kind that may say the same; at most 3.
    #[serde(default)]
    pub similar: Vec<NoteSummary>,
    /// Datasets that may have what a request or a question is about; at most 3.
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
