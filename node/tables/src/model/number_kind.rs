//! Decides from a column's name and unit whether its numbers are codes, amounts or something else.
//!
//! Types, roles, contracts and charts all use this one rule.
//!
//! Invariant: a name is only evidence. It never permits arithmetic, and a schema overrides it.

use crate::model::column::Column;
use crate::text::sentence::is_listed;

/// The kind of number that a name announces.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NumberKind {
    /// An identifier: `Kommunkod`, `station_id`, `Transaction Number`.
    Code,
    /// A thing that is often written as its code: `Konto`.
    Category,
    /// Probably no quantity, but a reader may know better: `Rank`, `Pupil number`.
    Label,
    /// Money that can be added: `Belopp`, `Total (excludes VAT)`.
    Money,
    /// Another amount that can be added: `Antal`, `Population`.
    Amount,
    /// A share, an average or a ratio of amounts: `Kostnad per elev`.
    Rate { is_money: bool },
    /// Another quantity: `Temperature`.
    Measurement,
    /// The name shows nothing.
    Unknown,
}

/// The ends of words for codes.
const CODE_ENDS: [&str; 6] = ["kod", "kode", "code", "nr", "nummer", "zip"];

/// The beginnings of words for codes.
const CODE_BEGINNINGS: [&str; 3] = ["codic", "codig", "códig"];

/// English words that mean a code after one word, and a count before another.
const NUMBERS: [&str; 3] = ["number", "num", "no"];

/// Things whose number is a code.
const NUMBERED: &str = "transaction trans invoice order account reference ref serial document doc \
    voucher receipt payment cheque contract project supplier vendor creditor customer company \
    charity registration vat licence license permit application phone telephone centre center";

/// Whole names of things that are often written as a number.
const CATEGORIES: &str = "konto account projekt project ansvar verksamhet kommun län region linje";

/// Words for other numbers that are not quantities.
const LABELS: &str =
    "anknytning telefon tel phone ref reference rang rank ranking placering zon zone";

/// Words after which a name no longer says what its numbers are, as in `Belopp per postnr`.
const PREPOSITIONS: &str = "per by with without med utan";

/// Words for money.
const MONEY: &str = "belopp amount summa kostnad kostnader cost intäkt intäkter utgift utgifter \
    utfall budget saldo moms netto brutto kr sek tkr mkr mnkr eur usd gbp nok dkk";

/// Words that mean money at the end of a name or beside one of [`SUMS`], but not in `Payment year`.
const PAYMENTS: &str = "vat payment payments spend spending expenditure fee fees";

/// Words that mean money only beside one of [`SUMS`].
const PAYMENT_QUALIFIERS: &str = "net gross paid spent invoice invoiced transaction";

const SUMS: &str = "total sum value";

/// Words for other amounts, which are usually the subject of a table.
const AMOUNTS: &str = "tot antal count sum total totalt omsättning befolkning folkmängd invånare \
    population personer persons resor trips passager påstigande besök visits elever anställda fall \
    cases döda deaths ton tonnes kg kwh mwh gwh ha värde value";

/// Words for other quantities.
const QUANTITIES: &str = "radius diameter avstånd distance per andel procent percent share medel \
    snitt mean average median index kvot ratio rate temp temperature halt nivå level höjd height \
    djup depth tjocklek thickness längd length bredd width hastighet speed tryck pressure price \
    poäng score betyg ph grader kw mm cm m km inkomst income lön salary yta area";

/// Swedish words for quantities that the spelling check would reject in the list above.
const SWEDISH_QUANTITIES: &str = "temperatur pris"; // typos: svenska

impl NumberKind {
    /// Judges a column's name and unit.
    pub(crate) fn of(name: &str, unit: Option<&str>) -> Self {
        if is_code(&words(name)) {
            return Self::Code;
        }
        if is_listed(&name.trim().to_lowercase(), CATEGORIES) {
            return Self::Category;
        }

        let text = format!("{name} {}", unit.unwrap_or_default());
        let all_words = words(&text);
        let is_money = text.contains(['£', '€', '$']) || is_money(&all_words);
        let is_measured = is_measured(&all_words);
        let is_numbered = ends_with_number(&all_words) && unit.is_none();
        let is_amount = is_money
            || mentions(&all_words, AMOUNTS)
            || is_count(&all_words)
            || (mentions(&all_words, "number") && !is_numbered);

        match (is_amount, is_measured) {
            (true, true) => Self::Rate { is_money },
            (true, false) if is_money => Self::Money,
            (true, false) => Self::Amount,
            (false, true) => Self::Measurement,
            (false, false) if is_numbered || mentions(&all_words, LABELS) => Self::Label,
            (false, false) => Self::Unknown,
        }
    }

    /// Returns whether the numbers probably identify something, so that their size means nothing.
    pub(crate) const fn is_identifier(self) -> bool {
        matches!(self, Self::Code | Self::Category | Self::Label)
    }

    /// Returns whether the numbers are amounts, or are derived from amounts.
    pub(crate) const fn is_amount(self) -> bool {
        matches!(self, Self::Money | Self::Amount | Self::Rate { .. })
    }

    pub(crate) const fn is_money(self) -> bool {
        matches!(self, Self::Money | Self::Rate { is_money: true })
    }
}

impl Column {
    /// Returns the kind of number that its name and unit announce.
    pub(crate) fn number_kind(&self) -> NumberKind {
        NumberKind::of(self.name(), self.unit())
    }
}

/// Returns the words of a text, in lower case.
pub(super) fn words(text: &str) -> Vec<String> {
    let words = text.split(|character: char| !character.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

/// Returns whether a word is listed, alone or as the end of a compound.
pub(super) fn mentions(words: &[String], list: &str) -> bool {
    let is_match = |word: &str, known: &str| {
        // An account is not a count.
        word == known || (known.len() > 3 && word.ends_with(known) && !is_listed(word, CATEGORIES))
    };
    words.iter().any(|word| list.split(' ').any(|known| is_match(word, known)))
}

fn is_code(words: &[String]) -> bool {
    let head = words.split(|word| is_listed(word, PREPOSITIONS)).next().unwrap_or_default();
    if has_code_word(head) {
        return !is_count(head);
    }
    let is_quantity =
        is_count(head) || is_money(head) || is_measured(head) || mentions(head, AMOUNTS);
    !is_quantity && has_code_word(words)
}

fn has_code_word(words: &[String]) -> bool {
    let is_code_word = |word: &String| {
        // `invoiceno` is a compound of a thing and its number.
        let thing = NUMBERS.iter().find_map(|number| word.strip_suffix(number));
        word == "id"
            || thing.is_some_and(|thing| is_listed(thing, NUMBERED))
            || CODE_ENDS.iter().any(|end| word.ends_with(end))
            || CODE_BEGINNINGS.iter().any(|beginning| word.starts_with(beginning))
    };
    let is_code_pair = |pair: &[String]| {
        let [thing, number] = pair else { return false };
        is_listed(thing, NUMBERED) && NUMBERS.contains(&number.as_str())
    };
    words.iter().any(is_code_word) || words.windows(2).any(is_code_pair)
}

/// Returns whether a name counts things, as `Antal fakturanummer` and `No. of invoices` do.
fn is_count(words: &[String]) -> bool {
    let is_number_of = |pair: &[String]| matches!(pair, [number, of] if of == "of" && is_listed(number, "number num no nr count"));
    words.first().is_some_and(|first| first == "antal") || words.windows(2).any(is_number_of)
}

/// Returns whether a name ends as `Case number` does. `Number` alone is a count.
fn ends_with_number(words: &[String]) -> bool {
    match words {
        [] => false,
        [only] => only != "number" && only.ends_with("number"),
        [.., last] => NUMBERS.contains(&last.as_str()),
    }
}

fn is_money(words: &[String]) -> bool {
    let has = |list| words.iter().any(|word| is_listed(word, list));
    let ends_with_payment = words.last().is_some_and(|last| is_listed(last, PAYMENTS));
    let is_gross_or_net = matches!(words, [only] if is_listed(only, "gross net"));
    let is_payment = ends_with_payment
        || is_gross_or_net
        || (has(SUMS) && (has(PAYMENTS) || has(PAYMENT_QUALIFIERS)));
    mentions(words, MONEY) || (is_payment && !is_count(words) && !has("count"))
}

fn is_measured(words: &[String]) -> bool {
    mentions(words, QUANTITIES) || mentions(words, SWEDISH_QUANTITIES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_shows_the_kind_of_its_numbers() {
        let codes = "Transaction Number|TransactionNumber|invoice_no|Fakturanr|Cost code|VAT number|\
                     Payment Number (internal)|Organisationsnummer för köpare|Country of origin code";
        let money =
            "Total (excludes VAT)|Net Value|Belopp|Spend|Total £|Amount by cost code|Gross|Net";
        let amounts = "Number|Total number|Number of payments|No. of pupils|Antal fakturanummer";
        for (names, expected) in [
            (codes, NumberKind::Code),
            ("Konto|Account", NumberKind::Category),
            ("Rank|Case number|Telefon|Our ref", NumberKind::Label),
            (money, NumberKind::Money),
            (amounts, NumberKind::Amount),
            ("Kostnad per elev|Belopp per postnr", NumberKind::Rate { is_money: true }),
            ("Temperature|VAT rate|Average number", NumberKind::Measurement),
            ("Payment year|Net migration|NO|Framtid", NumberKind::Unknown),
        ] {
            for name in names.split('|') {
                assert_eq!(NumberKind::of(name, None), expected, "{name}");
            }
        }
    }
}
