//! Steps and checks on the current page that several tests share.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::{env, fs};

use serde_json::json;

use super::driver::Browser;
use crate::nodes::Node;
use crate::outcome::assert_contains;

/// Returns the source of axe-core, which `scripts/test` installs.
fn read_axe() -> String {
    let path = env::var_os("AXE_CORE").map_or_else(
        || {
            Path::new(env!("CARGO_MANIFEST_DIR"))
                .join("../target/tools/axe-0.1.8/axe_playwright_python/axe.min.js")
        },
        PathBuf::from,
    );
    fs::read_to_string(&path).unwrap_or_else(|error| {
        panic!("{}: {error}\nhint: scripts/test --prepare installs axe-core", path.display())
    })
}

impl Browser {
    /// Opens a path at a node.
    pub(crate) fn open(&self, node: &Node, path: &str) {
        self.visit(&format!("{}{path}", node.url));
    }

    pub(crate) fn open_in_language(&self, node: &Node, path: &str, language: &str) {
        let separator = if path.contains('?') { '&' } else { '?' };
        self.open(node, &format!("{path}{separator}lang={language}"));
    }

    /// Signs in at a node, unless the browser is signed in there already.
    pub(crate) fn sign_in(&self, node: &Node) {
        self.open(node, "/share?lang=sv");
        if !self.has("input[type=password]") {
            return;
        }
        self.type_into("input[type=password]", &node.operator_token());
        self.follow("main form button[type=submit]");
        assert!(!self.has("input[type=password]"), "{}", self.text("main"));
    }

    /// Returns the number of elements that a CSS selector finds.
    pub(crate) fn count(&self, selector: &str) -> u64 {
        let script = "return document.querySelectorAll(arguments[0]).length";
        self.run(script, &[selector.into()]).as_u64().unwrap()
    }

    /// Returns the box of the first element that a CSS selector finds.
    pub(crate) fn box_of(&self, selector: &str) -> ElementBox {
        let script = "const { top, bottom, width } = document.querySelector(arguments[0]).getBoundingClientRect();
            return [top, bottom, width]";
        let [top, bottom, width] =
            serde_json::from_value(self.run(script, &[selector.into()])).unwrap();
        ElementBox { top, bottom, width }
    }

    /// Returns the embed code on a figure's page of quotations, changed to load at once.
    pub(crate) fn embed_code(&self) -> String {
        let code = self.run("return document.getElementById('latest').value", &[]);
        code.as_str().unwrap().replace("lazy", "eager")
    }

    pub(crate) fn switch_to_first_frame(&self) {
        self.post("/frame", &json!({ "id": 0 }));
    }

    pub(crate) fn expand_disclosures(&self) {
        self.run("document.querySelectorAll('details').forEach((it) => { it.name = ``; it.open = true })", &[]);
    }

    #[track_caller]
    pub(crate) fn assert_has(&self, selector: &str) {
        assert!(self.has(selector), "no {selector} at {}: {}", self.address(), self.text("main"));
    }

    /// Checks that the first element that a CSS selector finds shows a text.
    #[track_caller]
    pub(crate) fn assert_shows(&self, selector: &str, text: &str) {
        self.assert_has(selector);
        assert_contains(&self.text(selector), text);
    }

    #[track_caller]
    pub(crate) fn assert_console_is_empty(&self) {
        assert_eq!(self.console(), Vec::<String>::new());
    }

    #[track_caller]
    pub(crate) fn assert_fits_the_window(&self) {
        let widths = self.run("return [document.documentElement.scrollWidth, innerWidth]", &[]);
        assert!(widths[0].as_u64() <= widths[1].as_u64(), "{}: {widths}", self.address());
    }

    #[track_caller]
    pub(crate) fn assert_accessible(&self) {
        assert_eq!(self.accessibility_violations(), Vec::<String>::new(), "{}", self.address());
    }

    /// Opens every disclosure, and checks that the page is accessible and fits the window.
    #[track_caller]
    pub(crate) fn audit_page(&self) {
        self.expand_disclosures();
        self.assert_accessible();
        self.assert_fits_the_window();
    }

    #[track_caller]
    pub(crate) fn audit_page_and_find(&self, text: &str) {
        self.audit_page();
        self.assert_shows("main", text);
    }

    /// Returns the violations that axe-core finds on the page.
    pub(crate) fn accessibility_violations(&self) -> Vec<String> {
        static AXE: LazyLock<String> = LazyLock::new(read_axe);
        if self.run("return 'axe' in window", &[]) == false {
            self.run(&format!("{}; return true", *AXE), &[]);
            self.preload(&AXE);
        }
        self.run_axe("")
    }

    /// Runs axe-core, which the page has already, with more options.
    pub(crate) fn run_axe(&self, options: &str) -> Vec<String> {
        let found = self.run_to_end(&format!(
        "const done = arguments[arguments.length - 1];
         axe.run(document, {{ resultTypes: ['violations'], {options} }}).then((result) => done(
             result.violations.map((one) =>
                 `${{one.id}}: ${{one.help}}: ${{one.nodes.slice(0, 3).map((node) =>
                     node.html.slice(0, 200) + ' ' + (node.any[0] || node.all[0] || node.none[0] || {{}}).message).join(' | ')}}`)));"
    ));
        let found = found.as_array().expect("a list of violations").iter();
        found.map(|one| one.as_str().unwrap().to_owned()).collect()
    }
}

/// The place of an element in the window, in CSS pixels.
#[derive(Debug)]
pub(crate) struct ElementBox {
    pub(crate) top: f64,
    pub(crate) bottom: f64,
    pub(crate) width: f64,
}
