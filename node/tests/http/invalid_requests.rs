//! The requests that every node must refuse.

pub(super) const NO_TYPE: &str = "";
const JSON: &str = "application/json";
const TURTLE: &str = "text/turtle";
const FORM: &str = r#"{ "title": [], "description": [] }"#;
const UNKNOWN_FIELD: &str = r#"{ "title": [], "description": [], "color": 1 }"#;
const TWO: &str = "<urn:x:a> a <http://www.w3.org/ns/dcat#Dataset> . <urn:x:b> a \
                   <http://www.w3.org/ns/dcat#Dataset> .";
const TOO_MANY: &str = "<urn:x:too-many> a <http://www.w3.org/ns/dcat#Dataset> .";

/// The method, path, media type and body of each request that must be refused.
pub(super) const REFUSED: &[(&str, &str, &str, &str)] = &[
    ("GET", "/api/v1/status?verbose=1", NO_TYPE, ""),
    ("POST", "/api/v1/status", NO_TYPE, ""),
    ("PATCH", "/api/v1/datasets", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?limit=0", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?limit=101", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?limit=många", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?limit=1&limit=2", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?sort=best", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?kind=map", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?after=kattskott", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?agency=kattskott", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?query=luft", NO_TYPE, ""),
    ("GET", "/api/v1/datasets?iri=urn:x&q=luft", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/kattskott", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/00000000", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/00000000000000000000000000000000", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/urn:x:none", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/%ff", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/kattskott/proof", NO_TYPE, ""),
    ("GET", "/api/v1/datasets/00000000/record", NO_TYPE, ""),
    ("POST", "/api/v1/datasets", JSON, ""),
    ("POST", "/api/v1/datasets", JSON, "{"),
    ("POST", "/api/v1/datasets", JSON, FORM),
    ("POST", "/api/v1/datasets", JSON, UNKNOWN_FIELD),
    ("POST", "/api/v1/datasets", TURTLE, "<urn:x:a> a ."),
    ("POST", "/api/v1/datasets", TURTLE, TWO),
    ("POST", "/api/v1/datasets", TURTLE, TOO_MANY),
    ("POST", "/api/v1/datasets", "image/png", "x"),
    ("DELETE", "/api/v1/datasets/kattskott", NO_TYPE, ""),
    ("DELETE", "/api/v1/datasets/00000000", NO_TYPE, ""),
    ("GET", "/api/v1/agencies?limit=x", NO_TYPE, ""),
    ("GET", "/api/v1/agencies?after=x", NO_TYPE, ""),
    ("GET", "/api/v1/agencies/kattskott", NO_TYPE, ""),
    ("GET", "/api/v1/agencies/kattskott/catalogue", NO_TYPE, ""),
    ("GET", "/api/v1/agencies/kattskott/catalogue?format=csv", NO_TYPE, ""),
    ("GET", "/datasets/dcat?format=csv", NO_TYPE, ""),
    ("GET", "/datasets/dcat?modified_since=2024", NO_TYPE, ""),
    ("GET", "/api/v1/peers?x=1", NO_TYPE, ""),
    ("GET", "/api/v1/nodes?x=1", NO_TYPE, ""),
    ("POST", "/api/v1/imports", TURTLE, ""),
    ("POST", "/api/v1/imports", TURTLE, "@prefix dcat: <x> .\n<urn:x:a> a ."),
    ("POST", "/api/v1/imports", TURTLE, "<urn:x:a> <urn:x:b> <urn:x:c> ."),
    ("POST", "/api/v1/imports", "application/rdf+xml", "<rdf:RDF>"),
    ("POST", "/api/v1/imports", "application/ld+json", "[1"),
    ("POST", "/api/v1/imports?format=pdf", NO_TYPE, "a;b"),
    ("POST", "/api/v1/imports?base=hit", TURTLE, TWO),
    ("POST", "/api/v1/imports?dry_run=maybe", TURTLE, TWO),
    ("POST", "/api/v1/imports", "image/png", "a;b"),
    ("POST", "/api/v1/check", TURTLE, "<urn:x:a> a ."),
    ("POST", "/api/v1/check?rules=all", TURTLE, TWO),
    ("GET", "/api/v1/events?after=igår", NO_TYPE, ""),
    ("GET", "/api/v1/token-file", NO_TYPE, ""),
    ("GET", "/api/v1/kattskott", NO_TYPE, ""),
    ("GET", "/dataset/kattskott.ttl", NO_TYPE, ""),
    ("GET", "/dataset/00000000.png", NO_TYPE, ""),
    ("DELETE", "/", NO_TYPE, ""),
];
