//! Texts for cell values and full matches on the search page.

use dela_catalogue::language::{Words, words};

pub(crate) const IN_COLUMN: Words = words("i kolumnen", "in the column");
pub(crate) const FROM_ALL: Words = words("Hos alla organisationer", "From all agencies");
pub(crate) const HAVE_ALL: Words = words("har alla dina ord.", "matched all your words.");
pub(crate) const DATASETS: Words = words("Enskilda datamängder", "Individual datasets");
