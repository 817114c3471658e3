//! Texts for maps. A pair has the singular and the plural, which follow a number.

use dela_catalogue::language::{Words, words};

pub(crate) const AREA: Words = words("Karta över området", "Map of the area");
pub(crate) const EAST: Words = words("Ö", "E");
pub(crate) const OVERVIEW: Words = words("Översiktskarta", "Overview map");
pub(crate) const CREDIT: Words = words(
    "Gränser: SCB och Natural Earth. Orter: GeoNames (CC BY 4.0).",
    "Borders: Statistics Sweden and Natural Earth. Towns: GeoNames (CC BY 4.0).",
);

// Controls and markers

pub(crate) const CONTROLS: Words = words("Zooma och flytta kartan", "Zoom and move the map");
pub(crate) const ZOOM_IN: Words = words("Zooma in", "Zoom in");
pub(crate) const ZOOM_OUT: Words = words("Zooma ut", "Zoom out");
pub(crate) const PAN_WEST: Words = words("Flytta västerut", "Move west");
pub(crate) const PAN_NORTH: Words = words("Flytta norrut", "Move north");
pub(crate) const PAN_SOUTH: Words = words("Flytta söderut", "Move south");
pub(crate) const PAN_EAST: Words = words("Flytta österut", "Move east");
pub(crate) const RESET: Words = words("Återställ kartan", "Reset the map");
pub(crate) const SKIP: Words = words("Hoppa över kartans platser", "Skip the places on the map");
pub(crate) const CLUSTER: Words = words("platser, zooma in", "places, zoom in");
pub(crate) const PLACES: [Words; 2] = [words("plats", "place"), words("platser", "places")];

// Rows that are not drawn

pub(crate) const MISSING: [Words; 2] = [
    words("rad saknar plats.", "row has no location."),
    words("rader saknar plats.", "rows have no location."),
];
pub(crate) const UNSUPPORTED: [Words; 2] = [
    words(
        "rad visas inte på kartan: koordinatsystemet är inte angivet eller stöds inte.",
        "row is not on the map: its coordinate system is not stated or not supported.",
    ),
    words(
        "rader visas inte på kartan: koordinatsystemet är inte angivet eller stöds inte.",
        "rows are not on the map: their coordinate system is not stated or not supported.",
    ),
];
pub(crate) const IMPLAUSIBLE: [Words; 2] = [
    words(
        "rad visas inte på kartan: koordinaterna verkar vara fel.",
        "row is not on the map: its coordinates appear to be wrong.",
    ),
    words(
        "rader visas inte på kartan: koordinaterna verkar vara fel.",
        "rows are not on the map: their coordinates appear to be wrong.",
    ),
];
pub(crate) const TURNED: [Words; 2] = [
    words(
        "rad har koordinaterna i omvänd ordning. Kartan visar den på rätt plats.",
        "row has its coordinates swapped. The map shows it in the right order.",
    ),
    words(
        "rader har koordinaterna i omvänd ordning. Kartan visar dem på rätt plats.",
        "rows have their coordinates swapped. The map shows them in the right order.",
    ),
];
pub(crate) const UNREAD: [Words; 2] = [
    words(
        "rad i slutet av tabellen får inte plats på kartan. Filtrera för att se den.",
        "row at the end of the table is beyond the map's limit. Use a filter to see it.",
    ),
    words(
        "rader i slutet av tabellen får inte plats på kartan. Filtrera för att se dem.",
        "rows at the end of the table are beyond the map's limit. Use a filter to see them.",
    ),
];

// The view

pub(crate) const OUTSIDE: [Words; 2] = [
    words("plats ligger utanför kartbilden.", "place is outside this view."),
    words("platser ligger utanför kartbilden.", "places are outside this view."),
];
pub(crate) const STRAYS: [Words; 2] = [
    words(
        "plats ligger långt från de andra, utanför kartbilden.",
        "place is far from the others, outside this view.",
    ),
    words(
        "platser ligger långt från de andra, utanför kartbilden.",
        "places are far from the others, outside this view.",
    ),
];
pub(crate) const SHOW_ALL: Words = words("Visa alla platser", "Show all places");
pub(crate) const MORE: Words = words("till", "more");
pub(crate) const THINNED: Words = words(
    "De minsta linjerna och ytorna visas inte. Zooma in för att se dem.",
    "The smallest lines and areas are left out. Zoom in to see them.",
);
pub(crate) const CENTRE_IS: Words = words("Kartans mitt ligger cirka", "The map's centre is about");
pub(crate) const KILOMETRES_FROM: Words = words("km från", "km from");
pub(crate) const APPROXIMATE: Words = words(
    "Små sjöar och öar saknas. Kuster och gränser är ungefärliga och kan ligga fel med",
    "Small lakes and islands are missing. Coasts and borders are approximate, and can be off by",
);
pub(crate) const KILOMETRES_OR_MORE: Words = words("km eller mer.", "km or more.");
pub(crate) const TOO_COARSE: Words = words(
    "Kuster och gränser är för grova för att visas så här nära. Zooma ut för att se dem.",
    "Coasts and borders are too coarse to be shown this close. Zoom out to see them.",
);

// The privacy notice of a site with a tile server

pub(crate) const TILES_FROM: Words = words(
    "Om du väljer Visa gator på en karta hämtas gatorna från",
    "If you choose Show streets on a map, the streets are loaded from",
);
pub(crate) const TILES_PRIVACY: Words = words(
    "Först då ser den servern din IP-adress, vilken webbläsare du använder, vilken webbplats du är på \
     och vilket område kartan visar, och den kan sätta egna kakor. Inget annat på sidorna hämtas från \
     någon annan. När du följer en länk till en annan webbplats får den inte veta vilken sida du kom från.",
    "Only then does that server see your IP address, your browser, which site you are on and the area \
     that the map shows, and it may set its own cookies. Nothing else on these pages is loaded \
     from third parties. If you follow a link to another website, that website cannot see which \
     page you came from.",
);
pub(crate) const TILES_PRIVACY_LEDE: Words = words(
    "Du kan läsa och söka här utan att vi registrerar vem du är.",
    "You can browse and search this site without us recording who you are.",
);
pub(crate) const NO_VALUE: Words = words("Uppgift saknas", "No data");
pub(crate) const NOT_PLACED: Words = words("Visas inte på kartan:", "Not on the map:");
pub(crate) const VALUES: Words = words("Kartans siffror", "Show the map data");
pub(crate) const ON_STREET_MAP: Words = words("Gatukarta", "Street map");
pub(crate) const NOT_LISTED: Words = words("till finns i tabellen.", "more in the table.");
pub(crate) const SHOW_SKETCH: Words =
    words("Visa hur platserna ligger", "Show how the places are spread");
pub(crate) const NOT_SELECTED: Words = words("Inte vald", "Not selected");
pub(crate) const NOT_SELECTED_OR_NO_VALUE: Words =
    words("Inte vald, eller uppgift saknas", "Not selected, or no data");

// Streets, and the card of a place

pub(crate) const SHOW_STREETS: Words = words("Visa gator", "Show streets");
pub(crate) const HIDE_STREETS: Words = words("Dölj gator", "Hide streets");
pub(crate) const LOADED_FROM: Words = words("Hämtas från", "Loaded from");
pub(crate) const CLOSE: Words = words("Stäng", "Close");
pub(crate) const IN_TABLE: Words = words("Visa i tabellen", "Show in the table");
pub(crate) const AT_OPENSTREETMAP: Words =
    words("Öppna hos OpenStreetMap", "Open at OpenStreetMap");
pub(crate) const FIRST_OF_ROWS: Words =
    words("Den första raden på den här platsen:", "The first row at this place:");
