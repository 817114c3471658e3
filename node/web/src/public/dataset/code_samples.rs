//! Code snippets (curl, Python, R) that load the data at a URL.
//!
//! Invariant (code injection): URLs are untrusted, and are percent-encoded so that they cannot
//! close a quoted string or start a command. Column names are written as escaped string literals.

use dela_catalogue::language::{Words, words};
use dela_catalogue::vocabulary::{self, Service};
use dela_protocol::edition::DataFile;
use dela_tables::Kind;
use dela_tables::pxweb::Extent;
use dela_tables::schema::ColumnRole;
use maud::{Html, html};

use crate::components::layout::Frame;
use crate::components::text::with_code;
use crate::i18n::general;

/// Code samples by tool, with an optional note. `URL` is the placeholder for the URL.
struct Samples {
    tools: &'static [(&'static str, &'static str)],
    note: Option<Words>,
}

const fn recipe(tools: &'static [(&'static str, &'static str)]) -> Samples {
    Samples { tools, note: None }
}

impl Samples {
    const fn with(self, note: Words) -> Self {
        Self { note: Some(note), ..self }
    }
}

/// The most bytes of column names in a sample. With more, it reads all columns as text.
const NAMES_BYTES_MAX: usize = 600;

const ALL_AS_TEXT: Words = words(
    "Alla kolumner läses som text, så att koder som 0114 behåller sina nollor. Gör om de kolumner \
     som du vill räkna med till tal.",
    "All columns are read as text, so that codes such as 0114 keep their zeros. Convert the columns \
     that you want to calculate with to numbers.",
);

const CSV: Samples = recipe(&[
    ("curl", "curl -L -o data.csv 'URL'"),
    (
        "Python",
        "import pandas as pd\n\ndata = pd.read_csv(\"URL\", sep=None, engine=\"python\", dtype=str)",
    ),
    ("R", "data <- read.csv(\"URL\", colClasses = \"character\")"),
])
.with(words(
    "Alla kolumner läses som text, så att koder som 0114 behåller sina nollor. Python hittar själv \
     skiljetecknet. I R läser `read.csv2` filer med semikolon.",
    "All columns are read as text, so that codes such as 0114 keep their zeros. Python detects the \
     separator automatically. In R, `read.csv2` reads files with semicolons.",
));

const TSV: Samples = recipe(&[
    ("curl", "curl -L -o data.tsv 'URL'"),
    ("Python", "import pandas as pd\n\ndata = pd.read_csv(\"URL\", sep=\"\\t\", dtype=str)"),
    ("R", "data <- read.delim(\"URL\", colClasses = \"character\")"),
])
.with(ALL_AS_TEXT);

const JSON: Samples = recipe(&[
    ("curl", "curl -L 'URL'"),
    ("Python", "import requests\n\ndata = requests.get(\"URL\", timeout=60).json()"),
    ("R", "data <- jsonlite::fromJSON(\"URL\")"),
]);

const EXCEL: Samples = recipe(&[
    ("Python", "import pandas as pd\n\ndata = pd.read_excel(\"URL\", dtype=object)"),
    (
        "R",
        "download.file(\"URL\", \"data.xlsx\", mode = \"wb\")\ndata <- readxl::read_excel(\"data.xlsx\")",
    ),
]);

const PARQUET: Samples = recipe(&[
    ("Python", "import pandas as pd\n\ndata = pd.read_parquet(\"URL\")"),
    ("R", "data <- arrow::read_parquet(\"URL\")"),
]);

const FEATURES: Samples = recipe(&[
    ("Python", "import geopandas as gpd\n\ndata = gpd.read_file(\"URL\")"),
    ("R", "data <- sf::st_read(\"URL\")"),
])
.with(words(
    "I QGIS: Lager → Lägg till lager → Lägg till vektorlager, och klistra in adressen.",
    "In QGIS: Layer → Add Layer → Add Vector Layer, and paste the URL.",
));

const WMS: Samples = recipe(&[
    ("QGIS", "URL"),
    ("curl", "curl -L 'URL?service=WMS&request=GetCapabilities'"),
])
.with(words(
    "I QGIS: Lager → Lägg till lager → Lägg till WMS/WMTS-lager → Ny, och klistra in adressen.",
    "In QGIS: Layer → Add Layer → Add WMS/WMTS Layer → New, and paste the URL.",
));

const WFS: Samples =
    recipe(&[("QGIS", "URL"), ("curl", "curl -L 'URL?service=WFS&request=GetCapabilities'")]).with(
        words(
            "I QGIS: Lager → Lägg till lager → Lägg till WFS-lager → Ny, och klistra in adressen.",
            "In QGIS: Layer → Add Layer → Add WFS Layer → New, and paste the URL.",
        ),
    );

const ARCGIS_LAYER: Samples = recipe(&[
    ("curl", "curl -L -o data.geojson 'URL/query?where=1%3D1&outFields=*&f=geojson'"),
    (
        "Python",
        "import geopandas as gpd\n\ndata = gpd.read_file(\"URL/query?where=1%3D1&outFields=*&f=geojson\")",
    ),
    ("R", "data <- sf::st_read(\"URL/query?where=1%3D1&outFields=*&f=geojson\")"),
])
.with(words(
    "Servern lämnar ut ett visst antal rader åt gången. Fler får du med `resultOffset`.",
    "The server returns a limited number of rows at a time. Use `resultOffset` to get more.",
));

const ARCGIS: Samples = recipe(&[("curl", "curl -L 'URL?f=json'")])
    .with(words("Svaret räknar upp lagren.", "The response lists the layers."));

const SPARQL: Samples = recipe(&[(
    "curl",
    "curl -L -G 'URL' -H 'Accept: text/csv' \\\n  --data-urlencode 'query=SELECT * WHERE { ?s ?p ?o } LIMIT 10'",
)]);

const PXWEB: Samples = recipe(&[
    (
        "curl",
        "curl 'URL' -H 'Content-Type: application/json' \\\n  -d '{\"query\": [], \"response\": {\"format\": \"csv\"}}'",
    ),
    (
        "Python",
        "import io\nimport pandas as pd\nimport requests\n\n\
         query = {\"query\": [], \"response\": {\"format\": \"csv\"}}\n\
         answer = requests.post(\"URL\", json=query, timeout=60)\n\
         data = pd.read_csv(io.StringIO(answer.text))",
    ),
    (
        "R",
        "answer <- httr::POST(\"URL\", httr::content_type_json(),\n  \
         body = '{\"query\": [], \"response\": {\"format\": \"csv\"}}')\n\
         data <- read.csv(text = httr::content(answer, \"text\"))",
    ),
])
.with(words(
    "Adressen svarar med vad tabellen har: variabler och värden. Välj bland dem i `query`, till \
     exempel `{\"code\": \"Tid\", \"selection\": {\"filter\": \"top\", \"values\": [\"1\"]}}`.",
    "Open the URL in a browser to see the table's variables and values. Select the ones you need \
     in `query`, for example `{\"code\": \"Tid\", \"selection\": {\"filter\": \"top\", \"values\": \
     [\"1\"]}}`.",
));

const PXWEB_2: Samples = recipe(&[
    ("curl", "curl -L -o data.csv 'URL/data?outputFormat=csv'"),
    (
        "Python",
        "import io\nimport pandas as pd\nimport requests\n\n\
         answer = requests.get(\"URL/data?outputFormat=csv\", timeout=60)\n\
         data = pd.read_csv(io.StringIO(answer.text))",
    ),
    (
        "R",
        "answer <- httr::GET(\"URL/data?outputFormat=csv\")\n\
         data <- read.csv(text = httr::content(answer, \"text\"))",
    ),
])
.with(words(
    "Så får du det urval som servern själv gör. Välj annat med variablernas namn, till exempel \
     `&valueCodes[Tid]=top(1)`. Vad som finns att välja på berättar samma adress med `/metadata` \
     i stället för `/data`.",
    "This returns the server's default selection. To select other values, use the variable names, \
     for example `&valueCodes[Tid]=top(1)`. To see the available values, replace `/data` with \
     `/metadata` in the URL.",
));

const ANY: Samples = recipe(&[("curl", "curl -L -O 'URL'")]);
const API: Samples = recipe(&[("curl", "curl -L 'URL'")]);

/// Returns the samples for a URL, by its kind of service or else by its format.
fn recipe_for(address: &str, format: &str) -> Option<&'static Samples> {
    let service = vocabulary::service(address);
    // The URL of an ArcGIS layer ends with the layer's number.
    let is_layer = address.rsplit('/').next().is_some_and(|last| last.parse::<u16>().is_ok());
    match (service, format) {
        (Some(Service::PxWeb), _) if vocabulary::table_of_version_2(address).is_some() => {
            Some(&PXWEB_2)
        }
        (Some(Service::PxWeb), _) => Some(&PXWEB),
        (Some(Service::Wms | Service::Wmts), _) | (_, "WMS" | "WMTS") => Some(&WMS),
        (Some(Service::Wfs), _) | (_, "WFS") => Some(&WFS),
        (Some(Service::ArcGis), _) if is_layer => Some(&ARCGIS_LAYER),
        (Some(Service::ArcGis), _) => Some(&ARCGIS),
        (Some(Service::Sparql), _) | (_, "SPARQL") => Some(&SPARQL),
        (None, _) if ends_in_page(address) => None,
        (_, "CSV") => Some(&CSV),
        (_, "TSV") => Some(&TSV),
        (_, "JSON" | "JSON-stat" | "JSON-LD") => Some(&JSON),
        (_, "XLSX" | "XLS") => Some(&EXCEL),
        (_, "Parquet") => Some(&PARQUET),
        (_, "GeoJSON" | "GeoPackage" | "Shapefile" | "KML" | "GML") => Some(&FEATURES),
        (Some(Service::Api), _) => Some(&API),
        (_, "HTML" | "PDF" | "") => None,
        _ if ends_in_file(address) => Some(&ANY),
        _ => None,
    }
}

/// Returns the extension of the last segment in an address, in lower case.
fn extension(address: &str) -> Option<String> {
    let path = address.split(['?', '#']).next().unwrap_or_default();
    let without_scheme = path.split_once("://").map_or(path, |(_, without_scheme)| without_scheme);
    let (_, path) = without_scheme.split_once('/')?;
    let (name, extension) = path.rsplit('/').next()?.rsplit_once('.')?;
    let is_extension = !name.is_empty()
        && (1..=8).contains(&extension.len())
        && extension.chars().all(char::is_alphanumeric);
    is_extension.then(|| extension.to_ascii_lowercase())
}

/// Returns whether an address ends in the name of a web page.
fn ends_in_page(address: &str) -> bool {
    matches!(extension(address).as_deref(), Some("html" | "htm"))
}

/// Returns whether an address ends in the name of a file.
pub(super) fn ends_in_file(address: &str) -> bool {
    let pages = ["html", "htm", "php", "aspx", "asp", "jsp"];
    extension(address).is_some_and(|extension| !pages.contains(&extension.as_str()))
}

/// Returns whether an access URL leads to a web page, whatever format the data behind it has.
pub(super) fn leads_to_page(address: &str, format: &str) -> bool {
    let is_service = matches!(format, "WMS" | "WMTS" | "WFS" | "SPARQL");
    !is_service && vocabulary::service(address).is_none() && !ends_in_file(address)
}

/// Returns whether programs must read a column as text, even if its values look like numbers.
pub(crate) const fn is_text(kind: Kind, role: Option<ColumnRole>) -> bool {
    matches!(kind, Kind::Text | Kind::Code) || matches!(role, Some(ColumnRole::Code))
}

/// Shows code that reads rows from this node as CSV, with the columns in `text_columns` as text.
pub(crate) fn row_examples(frame: &Frame, address: &str, text_columns: &[&str]) -> Html {
    let Some(address) = vocabulary::web_address(address) else { return html! {} };
    let (python_arguments, r_arguments, note) = text_arguments(text_columns);
    let quoted = insert_url("\"URL\"", &address);
    let tools = [
        ("curl", insert_url("curl -fL -o data.csv 'URL'", &address)),
        (
            "Python",
            format!("import pandas as pd\n\ndata = pd.read_csv({quoted}{python_arguments})"),
        ),
        ("R", format!("data <- read.csv({quoted}, check.names = FALSE{r_arguments})")),
    ];
    folded_samples(frame, &tools, note)
}

/// Returns the arguments by which Python and R keep some columns as text, and a note if they keep
/// all of them.
fn text_arguments(text_columns: &[&str]) -> (String, String, Option<Words>) {
    if text_columns.is_empty() {
        return (String::new(), String::new(), None);
    }
    if text_columns.iter().map(|name| name.len() + 4).sum::<usize>() > NAMES_BYTES_MAX {
        let r = ", colClasses = \"character\"";
        return (", dtype=str".to_owned(), r.to_owned(), Some(ALL_AS_TEXT));
    }
    // A JSON string is a string literal in both languages.
    let literal = |name: &&str| serde_json::Value::from(*name).to_string();
    let names: Vec<String> = text_columns.iter().map(literal).collect();
    let join_with_suffix = |suffix: &str| {
        names.iter().map(|name| format!("{name}{suffix}")).collect::<Vec<_>>().join(", ")
    };
    let python = format!(",\n    dtype={{{}}}", join_with_suffix(": str"));
    (python, format!(",\n  colClasses = c({})", join_with_suffix(" = \"character\"")), None)
}

/// Shows folded code samples that load the data at a URL, or nothing if there are none for it.
pub(crate) fn examples(frame: &Frame, address: &str, format: &str) -> Html {
    examples_of(frame, address, format, None)
}

/// Like [`examples`]. If the node has fetched a `PxWeb` table from the URL, the query in the
/// samples uses that table's variables.
pub(super) fn examples_of(
    frame: &Frame,
    address: &str,
    format: &str,
    fetched_file: Option<&DataFile>,
) -> Html {
    let address = vocabulary::web_address(address).unwrap_or_default();
    if address.is_empty() {
        return html! {};
    }
    let Some(recipe) = recipe_for(&address, format) else { return html! {} };
    let address = vocabulary::table_of_version_2(&address).unwrap_or(&address);
    let query = query_member(&fetched_file.and_then(pxweb_query).unwrap_or_default());
    let fill = |code: &str| insert_url(code, address).replace(EMPTY_QUERY, &query);
    let tools: Vec<_> = recipe.tools.iter().map(|(name, code)| (*name, fill(code))).collect();
    folded_samples(frame, &tools, recipe.note)
}

/// Shows the code for each tool, folded.
fn folded_samples(frame: &Frame, tools: &[(&str, String)], note: Option<Words>) -> Html {
    let names: Vec<&str> = tools.iter().map(|(name, _)| *name).collect();
    html! {
        details.code {
            summary { (frame.text(words("Så läser du in data", "Code to read the data"))) ": " (names.join(", ")) }
            @for (name, code) in tools {
                h4 { (name) }
                pre.line { code { (code) } }
                button.small type="button" hidden data-copy=(code) data-copied=(frame.text(general::COPIED)) {
                    (frame.text(words("Kopiera", "Copy"))) span.hidden { " " (name) }
                }
            }
            @if let Some(note) = note { p.quiet { (with_code(frame.text(note))) } }
        }
    }
}

/// The placeholder for the query in the `PxWeb` samples.
const EMPTY_QUERY: &str = "\"query\": []";

fn query_member(parts: &str) -> String {
    format!("\"query\": [{parts}]")
}

/// Builds the `PxWeb` query for the latest figures of a fetched table.
fn pxweb_query(fetched_file: &DataFile) -> Option<String> {
    let columns = &fetched_file.newest()?.tables.first()?.columns;
    let extents = columns.iter().filter_map(|column| Extent::read(&column.description));
    let parts: Vec<String> = extents.map(|extent| extent.question()).collect::<Option<_>>()?;
    Some(parts.join(", "))
}

/// Inserts a URL into a sample, and percent-encodes the characters that could end its quotes.
fn insert_url(code: &str, address: &str) -> String {
    let mut quoted = String::with_capacity(address.len());
    for c in address.chars() {
        if c.is_whitespace() || c.is_control() || "'\"`\\<>".contains(c) {
            let set = percent_encoding::NON_ALPHANUMERIC;
            quoted.extend(percent_encoding::utf8_percent_encode(&c.to_string(), set));
        } else {
            quoted.push(c);
        }
    }
    // A sample for a service adds its own path or query, so it needs the service's base URL.
    let is_for_service = code == "URL" || code.contains("URL?") || code.contains("URL/");
    if !is_for_service {
        return code.replace("URL", &quoted);
    }
    let base_url = service_base_url(&quoted);
    let base_with_separator =
        format!("{base_url}{}", if base_url.contains('?') { '&' } else { '?' });
    // In one pass, since the address may itself contain "URL".
    code.split("URL?")
        .map(|part| part.replace("URL", &base_url))
        .collect::<Vec<_>>()
        .join(&base_with_separator)
}

/// Returns a service's URL without the parameters that select an operation or a format.
fn service_base_url(address: &str) -> String {
    let (path, query) = address.split_once('?').unwrap_or((address, ""));
    let operations = ["service", "request", "version", "f"];
    let is_kept = |pair: &&str| {
        let name = pair.split('=').next().unwrap_or_default().to_lowercase();
        !name.is_empty() && !operations.contains(&name.as_str())
    };
    let kept: Vec<&str> = query.split('&').filter(is_kept).collect();
    if kept.is_empty() { path.to_owned() } else { format!("{path}?{}", kept.join("&")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_address_can_end_its_quotes() {
        let code = insert_url("curl 'URL' \"URL\"", "https://a.example/'; rm -rf ~; \"\\\n$(x)`y`");
        assert_eq!(code.matches('\'').count(), 2, "{code}");
        assert_eq!(code.matches('"').count(), 2, "{code}");
        assert!(!code.contains(['\\', '\n', '`']), "{code}");
    }

    #[test]
    fn only_unsafe_characters_are_percent_encoded() {
        assert_eq!(
            insert_url("'URL'", "https://a.example/å ä\u{a0}<%20>\u{7f}?a=1&b=2"),
            "'https://a.example/å%20ä%C2%A0%3C%20%3E%7F?a=1&b=2'"
        );
    }

    fn curl_sample(service: &Samples, url: &str) -> String {
        insert_url(service.tools.last().map_or("", |(_, code)| code), url)
    }

    #[test]
    fn a_service_sample_requests_the_capabilities_whatever_the_url_requests() {
        assert_eq!(
            curl_sample(&WMS, "https://a.example/wms?service=WMS&request=GetMap"),
            "curl -L 'https://a.example/wms?service=WMS&request=GetCapabilities'"
        );
        assert_eq!(
            curl_sample(&WFS, "https://a.example/cgi?map=x.map"),
            "curl -L 'https://a.example/cgi?map=x.map&service=WFS&request=GetCapabilities'"
        );
    }

    #[test]
    fn a_url_that_contains_the_placeholder_is_not_filled_in_again() {
        assert_eq!(
            curl_sample(&WMS, "https://a.example/URL/wms?map=URL"),
            "curl -L 'https://a.example/URL/wms?map=URL&service=WMS&request=GetCapabilities'"
        );
    }

    #[test]
    fn a_web_page_gets_no_reader_for_the_format_behind_it() {
        assert!(leads_to_page("https://a.example/explore/dataset/budget/", "CSV"));
        assert!(!leads_to_page("https://a.example/budget.csv", "CSV"));
        assert!(!leads_to_page("https://a.example/karta", "WMS"));
        assert!(recipe_for("https://a.example/budget.html", "CSV").is_none());
    }

    #[test]
    fn column_names_cannot_end_their_quotes() {
        let (python, r, _) = text_arguments(&["Kod", "a\"\\"]);
        assert!(python.ends_with(r#"dtype={"Kod": str, "a\"\\": str}"#), "{python}");
        assert!(r.ends_with(r#"c("Kod" = "character", "a\"\\" = "character")"#), "{r}");
        assert_eq!(text_arguments(&["Kommunkod"; 60]).0, ", dtype=str");
    }

    #[test]
    fn file_urls_are_distinguished_from_page_urls() {
        assert!(ends_in_file("https://a.example/data/bad.csv?v=1"));
        for page in ["https://a.example", "https://a.example/x/", "https://a.example/x.html"] {
            assert!(!ends_in_file(page), "{page}");
        }
    }
}
