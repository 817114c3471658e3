//! Items of earlier releases, kept at their old paths so that programs written against those
//! releases still compile. New code does not use them.

pub(crate) mod card {
    /// Returns whether a text has the format of a Swedish organisation number.
    #[doc(hidden)]
    #[deprecated(note = "use `federation::card::organisation_number`")]
    pub fn is_organisation_number(text: &str) -> bool {
        crate::federation::card::organisation_number(text).is_some()
    }
}
