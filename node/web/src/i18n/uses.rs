//! Texts for usage counts and searches without results.

use dela_catalogue::language::{Words, words};

pub(crate) const TITLE: Words = words("Användning", "Usage");
pub(crate) const LEDE: Words = words(
    "Hur mycket öppna data används. Varje organisation räknar på sin egen webbplats, utan kakor \
     och utan att veta vem du är, och summorna läggs ihop här.",
    "How much open data is used. Each agency counts usage on its own site, without using cookies \
     or identifying you. This page adds up the totals.",
);
pub(crate) const AT_LEAST: Words = words("Minst", "At least");
pub(crate) const TIMES: Words = words("gånger på tolv månader", "times in 12 months");
pub(crate) const ONCE: Words = words("gång på tolv månader", "time in 12 months");
pub(crate) const COUNTED_BY: Words = words("räknat av minst", "counted by at least");
pub(crate) const COUNTED_BY_ONE: Words =
    words("räknat av en organisation", "counted by one agency");
pub(crate) const AGENCIES: Words = words("organisationer", "agencies");
pub(crate) const NOTHING: Words = words(
    "Ingen organisation har räknat någon användning än. En månad syns här när den är slut.",
    "No agency has recorded any usage yet. Figures for each month appear after the month ends.",
);
pub(crate) const CHART: Words = words("Användningar per månad", "Usage by month");
pub(crate) const MONTH: Words = words("Månad", "Month");
pub(crate) const OPENED: Words = words("Öppnade sidor", "Page views");
pub(crate) const FILES: Words = words("Hämtade filer", "File downloads");
pub(crate) const TABLES: Words = words("Använda tabeller", "Tables used");
pub(crate) const WHO: Words = words("Räknat av", "Counted by");
pub(crate) const MOST_USED: Words = words("Mest använt", "Most used");
pub(crate) const BY_WHOM: Words = words("Vem som har räknat vad", "Usage counted by each agency");
pub(crate) const NOTE: Words = words(
    "Samma besökare räknas en gång om dagen. Alla organisationer räknar inte, och det som hämtas \
     direkt från en organisations egen server syns inte här. Därför står det minst.",
    "Each visitor is counted once a day. These are minimum figures, because not every agency \
     counts usage and downloads from an agency's own server are not included.",
);

pub(crate) const FAILED_SEARCHES: Words = words("Efterfrågat", "In demand");
pub(crate) const FAILED_SEARCHES_TITLE: Words =
    words("Det många söker och ingen publicerar", "Data people search for but cannot find");
pub(crate) const FAILED_SEARCHES_LEDE: Words = words(
    "Sökningar som inte hittar något, hos någon organisation. Har du sådana data? Då finns det de \
     som väntar på dem.",
    "These searches found no results at any agency. If you hold this data, there are people \
     waiting to use it.",
);
pub(crate) const NO_FAILED_SEARCHES: Words = words(
    "Här finns inget än. Ord syns när flera har sökt på dem, på minst fem olika dagar under en \
     månad, och månaden är slut.",
    "There is nothing to show yet. A search term appears after the end of the month, if several \
     people searched for it on at least 5 different days in that month.",
);
pub(crate) const WORDS: Words = words("Sökt efter", "Search term");
pub(crate) const ASK: Words = words("Be om sådana data", "Request this data");
pub(crate) const DAYS: Words = words("Dagar", "Days");
pub(crate) const LAST: Words = words("Senast", "Most recent");
pub(crate) const FAILED_SEARCHES_NOTE: Words = words(
    "Dagar: på hur många dagar någon har sökt, hos alla organisationer sammanlagt.",
    "Days is the number of days on which someone searched for the term, added up across all \
     agencies.",
);
