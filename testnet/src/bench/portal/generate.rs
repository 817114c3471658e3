//! A fictional national portal: its dump as RDF/XML, and the servers that its links lead to.

use std::fmt::Write as _;
use std::time::Duration;

use dela_demo::web_server::{Page, WebServer};

/// The number of servers with files. The last one is slow.
const HOSTS: usize = 12;
const SLOW: Duration = Duration::from_secs(20);

/// The shares of the five largest publishers in the Swedish portal, in thousandths.
const LARGEST: [usize; 5] = [251, 183, 95, 56, 44];

const SUBJECTS: [&str; 12] = [
    "Befolkning",
    "Badplatser",
    "Skolresultat",
    "Trafikmätningar",
    "Luftkvalitet",
    "Bygglov",
    "Leverantörsreskontra",
    "Äldreomsorg",
    "Skogsareal",
    "Vattenprover",
    "Sysselsättning",
    "Kulturmiljöer",
];

const HEAD: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
<rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#" xmlns:dcat="http://www.w3.org/ns/dcat#"
  xmlns:dcterms="http://purl.org/dc/terms/" xmlns:foaf="http://xmlns.com/foaf/0.1/"
  xmlns:vcard="http://www.w3.org/2006/vcard/ns#">
"#;

/// The running portal.
pub(super) struct Portal {
    /// The URL of its dump.
    pub(super) address: String,
    /// The size of the dump.
    pub(super) bytes: usize,
    _servers: Vec<WebServer>,
}

/// Returns the publisher of each dataset. Every publisher has at least one.
fn owners(datasets: usize, publishers: usize) -> Vec<usize> {
    let largest = LARGEST.iter().enumerate();
    let mut owners: Vec<usize> = largest
        .flat_map(|(publisher, share)| std::iter::repeat_n(publisher, datasets * share / 1_000))
        .collect();
    let missing = datasets - owners.len();
    owners.extend((LARGEST.len()..publishers).cycle().take(missing));
    owners
}

fn site(publisher: usize) -> String {
    format!("https://data.org{publisher}.example")
}

fn write_publisher(xml: &mut String, publisher: usize, owners: &[usize]) -> std::fmt::Result {
    let site = site(publisher);
    write!(
        xml,
        r#"<foaf:Agent rdf:about="{site}/organisation"><foaf:name xml:lang="sv">Provorganisation {publisher}</foaf:name>
<dcterms:type rdf:resource="http://purl.org/adms/publishertype/NationalAuthority"/></foaf:Agent>
<vcard:Organization rdf:about="{site}/kontakt"><vcard:fn>Registrator</vcard:fn>
<vcard:hasEmail rdf:resource="mailto:data@org{publisher}.example"/></vcard:Organization>
<dcat:Catalog rdf:about="{site}/katalog"><dcterms:title xml:lang="sv">Katalog {publisher}</dcterms:title>
<dcterms:publisher rdf:resource="{site}/organisation"/>
"#
    )?;
    for (number, _) in owners.iter().enumerate().filter(|(_, owner)| **owner == publisher) {
        writeln!(xml, r#"<dcat:dataset rdf:resource="{site}/dataset/{number}"/>"#)?;
    }
    writeln!(xml, "</dcat:Catalog>")
}

/// Serves a link's target, and returns its URL. A third of the links fail.
fn serve_link(
    servers: &[WebServer],
    publisher: usize,
    number: usize,
    distribution: usize,
) -> String {
    let mut page = match (number + distribution) % 9 {
        0 => Page::failure(404),
        1 => Page::failure(503),
        2 => Page::failure(403),
        3 => Page::new("text/html", "<!DOCTYPE html><html><body>Statistikdatabasen</body></html>"),
        _ => Page::new(
            "text/csv",
            format!("plats,antal\nProvplats {number},{distribution}\nAnnan plats,7\n"),
        ),
    };
    let host = publisher % HOSTS;
    if host == HOSTS - 1 {
        page.delay = SLOW;
    }
    servers[host].serve(&format!("/data/{number}-{distribution}.csv"), page)
}

fn write_dataset(
    xml: &mut String,
    servers: &[WebServer],
    publisher: usize,
    number: usize,
) -> std::fmt::Result {
    let site = site(publisher);
    let subject = SUBJECTS[number % SUBJECTS.len()];
    let other = SUBJECTS[number / 7 % SUBJECTS.len()];
    let year = 1990 + number % 36;
    let access = if number % 14 == 5 { "NON_PUBLIC" } else { "PUBLIC" };
    let text = format!(
        "{subject} efter region, ålder och år, från {year}. Uppgifterna är påhittade, och kan jämföras med \
         {other}. De samlas in en gång om året, granskas mot föregående år och rättas vid behov. "
    )
    .repeat(1 + number % 4);

    write!(
        xml,
        r#"<dcat:Dataset rdf:about="{site}/dataset/{number}">
<dcterms:title xml:lang="sv">{subject} {year}, tabell {number}</dcterms:title>
<dcterms:title xml:lang="en">Table {number} for {year}</dcterms:title>
<dcterms:description xml:lang="sv">{text}</dcterms:description>
<dcat:keyword xml:lang="sv">{subject}</dcat:keyword><dcat:keyword xml:lang="sv">serie {}</dcat:keyword>
<dcat:theme rdf:resource="http://publications.europa.eu/resource/authority/data-theme/SOCI"/>
<dcterms:accessRights rdf:resource="http://publications.europa.eu/resource/authority/access-right/{access}"/>
<dcterms:accrualPeriodicity rdf:resource="http://publications.europa.eu/resource/authority/frequency/ANNUAL"/>
<dcterms:language rdf:resource="http://publications.europa.eu/resource/authority/language/SWE"/>
<dcterms:modified rdf:datatype="http://www.w3.org/2001/XMLSchema#date">{year}-03-01</dcterms:modified>
<dcterms:publisher rdf:resource="{site}/organisation"/><dcat:contactPoint rdf:resource="{site}/kontakt"/>
"#,
        number % 500
    )?;

    // One dataset in fourteen has no distribution, and the others have one or two.
    let distributions = if number % 14 == 9 { 0 } else { 1 + usize::from(number % 5 < 3) };
    for distribution in 0..distributions {
        let url = serve_link(servers, publisher, number, distribution);
        let licence = if number % 11 == 10 {
            format!("{site}/villkor")
        } else {
            "http://creativecommons.org/publicdomain/zero/1.0/".to_owned()
        };
        writeln!(
            xml,
            r#"<dcat:distribution><dcat:Distribution rdf:about="{site}/distribution/{number}-{distribution}">
<dcat:accessURL rdf:resource="{url}"/><dcat:downloadURL rdf:resource="{url}"/>
<dcterms:format>text/csv</dcterms:format><dcterms:license rdf:resource="{licence}"/>
</dcat:Distribution></dcat:distribution>"#
        )?;
    }
    writeln!(xml, "</dcat:Dataset>")
}

impl Portal {
    pub(super) fn start(datasets: usize, publishers: usize) -> anyhow::Result<Self> {
        let mut servers = (0..HOSTS).map(|_| WebServer::start(0)).collect::<Result<Vec<_>, _>>()?;
        let owners = owners(datasets, publishers);
        let mut xml = HEAD.to_owned();
        for publisher in 0..publishers {
            write_publisher(&mut xml, publisher, &owners)?;
        }
        for (number, publisher) in owners.iter().enumerate() {
            write_dataset(&mut xml, &servers, *publisher, number)?;
        }
        xml.push_str("</rdf:RDF>\n");

        let portal = WebServer::start(0)?;
        let address = portal.serve("/all.rdf", Page::new("application/rdf+xml", &xml));
        servers.push(portal);
        Ok(Self { address, bytes: xml.len(), _servers: servers })
    }
}
