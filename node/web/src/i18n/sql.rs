//! Texts of the SQL page.

use dela_catalogue::language::{Words, words};

pub(crate) const TITLE: Words = words("Fråga med SQL", "Query with SQL");
pub(crate) const EDIT: Words = words("Redigera som SQL", "Edit as SQL");
pub(crate) const QUERY: Words = words("Fråga", "Query");
pub(crate) const RUN: Words = words("Kör frågan", "Run the query");
pub(crate) const BY_VISITOR: Words = words(
    "En besökare har skrivit frågan. Utgivarna står för tabellerna, inte för resultatet.",
    "A visitor wrote this query. The publishers are responsible for the tables, not for the result.",
);
pub(crate) const TABLES: Words = words("Tabeller och källor", "Tables and sources");
pub(crate) const NO_TABLES: Words =
    words("Börja med att lägga till en tabell.", "Start by adding a table.");
pub(crate) const FIND: Words = words("Sök en tabell att lägga till", "Find a table to add");
pub(crate) const SEARCH: Words = words("Sök tabell", "Find table");
pub(crate) const ADD: Words = words("Lägg till", "Add");
pub(crate) const REMOVE: Words = words("Ta bort", "Remove");
pub(crate) const NONE_FOUND: Words = words("Ingen tabell hittades.", "No table was found.");
pub(crate) const COMBINED: Words = words("gemensam tabell", "combined table");
pub(crate) const NO_LICENCE: Words = words("ingen licens angiven", "no licence stated");
pub(crate) const LINE: Words = words("Rad", "Line");
pub(crate) const COLUMN: Words = words("tecken", "column");
pub(crate) const ROUNDED: Words = words(
    "Långa decimaltal är avrundade. De nedladdade filerna har alla decimaler.",
    "Long decimals are rounded. The downloads have all digits.",
);
pub(crate) const NOT_BUILT: Words =
    words("Den här webbplatsen är byggd utan SQL.", "This site was built without SQL.");
