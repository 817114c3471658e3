//! A minimal W3C `WebDriver` client that controls chromium through chromedriver, which
//! `scripts/test` installs. The tests need about a dozen JSON requests, sent sequentially. Two of
//! them are specific to chromedriver.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

/// The timeout of any action in a page. It is long, because two cores are shared with the nodes.
const TIMEOUT: Duration = Duration::from_secs(60);

/// How often a condition is checked, so that waiting leaves the cores to the nodes.
const POLL: Duration = Duration::from_millis(20);

/// The key of an element reference in `WebDriver` responses.
const ELEMENT: &str = "element-6066-11e4-a52e-4f735466cecf";

/// A user's browser settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Device {
    /// The width and height of the window, in CSS pixels.
    pub(crate) window: (u32, u32),
    /// Whether scripts run.
    pub(crate) scripts: bool,
    /// Whether dark colours are preferred.
    pub(crate) dark: bool,
}

/// A desktop browser.
pub(crate) const DESK: Device = Device { window: (1280, 900), scripts: true, dark: false };

/// A phone's browser.
pub(crate) const PHONE: Device = Device { window: (390, 844), scripts: true, dark: false };

pub(crate) const DARK_DESK: Device = Device { dark: true, ..DESK };

pub(crate) const PHONE_WITHOUT_SCRIPTS: Device = Device { scripts: false, ..PHONE };

/// The `WebDriver` codes of keys.
pub(crate) const ENTER: &str = "\u{e007}";
pub(crate) const LEFT: &str = "\u{e012}";

/// A browser with one window. Dropping it closes the browser.
pub(crate) struct Browser {
    driver: Child,
    agent: ureq::Agent,
    session: String,
    has_scripts: bool,
}

impl Drop for Browser {
    fn drop(&mut self) {
        // The driver is killed even if it does not respond to the request to quit.
        self.agent.delete(&self.session).call().ok();
        self.driver.kill().ok();
        self.driver.wait().ok();
    }
}

impl Browser {
    /// Opens a browser with these settings.
    pub(crate) fn launch(device: Device) -> Self {
        let mut driver = Command::new("chromedriver")
            .arg("--port=0")
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap_or_else(|error| {
                panic!(
                    "chromedriver: {error}\nhint: scripts/test --prepare installs it and chromium"
                )
            });

        let lines = BufReader::new(driver.stdout.take().unwrap()).lines();
        let port = lines
            .map_while(Result::ok)
            .find_map(|line| {
                let (_, port) = line.split_once("started successfully on port ")?;
                Some(port.trim_end_matches('.').to_owned())
            })
            .expect("chromedriver prints its port");

        let config = ureq::Agent::config_builder().http_status_as_error(false);
        let agent = config.timeout_global(Some(2 * TIMEOUT)).build().new_agent();
        let session = format!("http://127.0.0.1:{port}/session");
        let mut browser = Self { driver, agent, session, has_scripts: device.scripts };
        let started = browser.post("", &capabilities(device));
        let id = started["sessionId"].as_str().expect("a session").to_owned();
        browser.session = format!("{}/{id}", browser.session);

        let patience = u64::try_from(TIMEOUT.as_millis()).unwrap();
        browser.post("/timeouts", &json!({ "script": patience, "pageLoad": patience }));
        browser.resize(device.window);
        browser
    }

    /// Sets the size of the viewport. A window of Chromium cannot be as narrow as a phone.
    pub(crate) fn resize(&self, (width, height): (u32, u32)) {
        let metrics = json!({
            "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false,
        });
        self.devtools("Emulation.setDeviceMetricsOverride", &metrics);
    }

    /// Sends a command and returns its value.
    pub(crate) fn post(&self, path: &str, body: &Value) -> Value {
        let address = format!("{}{path}", self.session);
        let mut answer = self.agent.post(&address).send_json(body).unwrap();
        let mut answer: Value = answer.body_mut().with_config().limit(1 << 28).read_json().unwrap();
        let value = answer["value"].take();
        if let Some(error) = value.get("error").and_then(Value::as_str) {
            panic!("{path}: {error}: {}", value["message"]);
        }
        value
    }

    fn get(&self, path: &str) -> Value {
        let address = format!("{}{path}", self.session);
        let mut answer = self.agent.get(&address).call().unwrap();
        let mut answer: Value = answer.body_mut().with_config().limit(1 << 28).read_json().unwrap();
        answer["value"].take()
    }

    /// Sends a Chrome `DevTools` Protocol command.
    pub(crate) fn devtools(&self, command: &str, parameters: &Value) -> Value {
        self.post("/goog/cdp/execute", &json!({ "cmd": command, "params": parameters }))
    }

    /// Changes the preferred colour scheme to `light` or `dark`.
    pub(crate) fn prefer_colours(&self, scheme: &str) {
        let features = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        self.devtools("Emulation.setEmulatedMedia", &features);
    }

    /// Opens a URL, and waits until the page has loaded.
    pub(crate) fn visit(&self, address: &str) {
        self.post("/url", &json!({ "url": address }));
    }

    /// Returns the URL of the current page.
    pub(crate) fn address(&self) -> String {
        self.get("/url").as_str().unwrap().to_owned()
    }

    /// Runs a script in the page, and returns its result.
    pub(crate) fn run(&self, script: &str, arguments: &[Value]) -> Value {
        self.post("/execute/sync", &json!({ "script": script, "args": arguments }))
    }

    /// Runs a script at the start of every later page. The browser compiles it only once.
    pub(crate) fn preload(&self, script: &str) {
        self.devtools("Page.addScriptToEvaluateOnNewDocument", &json!({ "source": script }));
    }

    /// Runs an asynchronous script, which finishes by calling its last argument.
    pub(crate) fn run_to_end(&self, script: &str) -> Value {
        self.post("/execute/async", &json!({ "script": script, "args": [] }))
    }

    /// Waits until an expression is true in the page.
    pub(crate) fn wait_until(&self, expression: &str) {
        let script = format!(
            "const done = arguments[arguments.length - 1];
             const look = () => ({expression}) ? done(true) : setTimeout(look, 20);
             look();"
        );
        self.run_to_end(&script);
    }

    /// Returns the first element that a CSS selector finds.
    fn element(&self, selector: &str) -> String {
        let found = self.post("/element", &json!({ "using": "css selector", "value": selector }));
        found[ELEMENT].as_str().unwrap_or_else(|| panic!("no {selector}")).to_owned()
    }

    /// Returns whether a CSS selector finds anything.
    pub(crate) fn has(&self, selector: &str) -> bool {
        let found = self.post("/elements", &json!({ "using": "css selector", "value": selector }));
        !found.as_array().unwrap().is_empty()
    }

    /// Clicks on an element that does not navigate.
    pub(crate) fn click(&self, selector: &str) {
        let element = self.element(selector);
        self.post(&format!("/element/{element}/click"), &json!({}));
    }

    /// Clicks on an element that navigates, and waits until the new page has loaded. The driver
    /// does not always wait after a form submission.
    pub(crate) fn follow(&self, selector: &str) {
        self.leave_by(&self.element(selector));
    }

    fn leave_by(&self, element: &str) {
        self.leave(|| drop(self.post(&format!("/element/{element}/click"), &json!({}))));
    }

    /// Runs an action that navigates, and waits until the new page has loaded.
    pub(crate) fn leave(&self, action: impl FnOnce()) {
        let page = self.element("html");
        action();
        let begun = Instant::now();
        while self.root_of_the_page().is_none_or(|now| now == page) {
            assert!(begun.elapsed() < TIMEOUT, "it leads nowhere");
            std::thread::sleep(POLL);
        }
        self.wait_until("document.readyState === 'complete'");
    }

    /// Returns the root element of the page, or `None` during a navigation.
    fn root_of_the_page(&self) -> Option<String> {
        let address = format!("{}/element", self.session);
        let asked = json!({ "using": "css selector", "value": "html" });
        let mut answer = self.agent.post(&address).send_json(&asked).ok()?;
        let answer: Value = answer.body_mut().read_json().ok()?;
        answer["value"][ELEMENT].as_str().map(str::to_owned)
    }

    /// Follows the first link or button with this text.
    pub(crate) fn follow_text(&self, text: &str) {
        let path = format!(
            "//*[self::a or self::button or self::summary or self::label]\
             [contains(normalize-space(.), \"{text}\")]"
        );
        let found = self.post("/element", &json!({ "using": "xpath", "value": path }));
        self.leave_by(found[ELEMENT].as_str().unwrap_or_else(|| panic!("no \"{text}\"")));
    }

    /// Chooses a file to upload, and submits it. With scripts, the page submits it by itself.
    pub(crate) fn choose_file(&self, path: &Path) {
        let choose = || self.type_into("#file", path.to_str().unwrap());
        if self.has_scripts {
            self.leave(choose);
        } else {
            choose();
            self.follow("#upload");
        }
    }

    /// Simulates dragging a file onto the page.
    pub(crate) fn drop_file(&self, path: &Path) {
        let bytes = data_encoding::BASE64.encode(&fs::read(path).unwrap());
        let name = path.file_name().unwrap().to_str().unwrap();
        let script =
            "const bytes = Uint8Array.from(atob(arguments[0]), (one) => one.charCodeAt(0));
            const dataTransfer = new DataTransfer();
            dataTransfer.items.add(new File([bytes], arguments[1]));
            const how = { dataTransfer, bubbles: true, cancelable: true };
            for (const event of ['dragover', 'drop'])
                document.querySelector('main').dispatchEvent(new DragEvent(event, how));";
        self.leave(|| drop(self.run(script, &[json!(bytes), json!(name)])));
    }

    /// Types into the first element that matches a CSS selector.
    pub(crate) fn type_into(&self, selector: &str, text: &str) {
        let element = self.element(selector);
        self.post(&format!("/element/{element}/value"), &json!({ "text": text }));
    }

    /// Returns the visible text of the first element that matches a CSS selector.
    pub(crate) fn text(&self, selector: &str) -> String {
        let element = self.element(selector);
        self.get(&format!("/element/{element}/text")).as_str().unwrap().to_owned()
    }

    /// Returns an attribute of the first element that matches a CSS selector.
    pub(crate) fn attribute(&self, selector: &str, name: &str) -> String {
        let element = self.element(selector);
        let value = self.get(&format!("/element/{element}/attribute/{name}"));
        value.as_str().unwrap_or_default().to_owned()
    }

    /// Returns the console messages since the last call: errors and Content-Security-Policy
    /// violations.
    pub(crate) fn console(&self) -> Vec<String> {
        let entries = self.post("/se/log", &json!({ "type": "browser" }));
        let entries = entries.as_array().unwrap().iter();
        entries.map(|entry| entry["message"].as_str().unwrap_or_default().to_owned()).collect()
    }

    /// Prints the current page to PDF at its preferred paper size, and returns the number of
    /// sheets.
    pub(crate) fn printed_sheets(&self) -> usize {
        let printed = self.devtools("Page.printToPDF", &json!({ "preferCSSPageSize": true }));
        let printed = data_encoding::BASE64.decode(printed["data"].as_str().unwrap().as_bytes());
        let printed = printed.unwrap();
        let sheet = b"/Type /Page\n";
        printed.windows(sheet.len()).filter(|bytes| bytes == sheet).count()
    }

    /// Saves a screenshot of the whole page in docs/images.
    pub(crate) fn picture(&self, name: &str) {
        let size = self.devtools("Page.getLayoutMetrics", &json!({}))["cssContentSize"].take();
        let clip = json!({
            "x": 0, "y": 0, "scale": 1, "width": size["width"],
            // The rest of a long page adds nothing new.
            "height": size["height"].as_f64().unwrap_or(900.0).min(2_400.0),
        });
        let taken = self.devtools(
            "Page.captureScreenshot",
            &json!({ "format": "webp", "quality": 70, "captureBeyondViewport": true, "clip": clip }),
        );
        let picture = taken["data"].as_str().unwrap();
        let picture = data_encoding::BASE64.decode(picture.as_bytes()).unwrap();
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().join("docs/images");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join(format!("{name}.webp")), picture).unwrap();
    }
}

fn capabilities(device: Device) -> Value {
    let mut arguments = vec![
        "--headless=new".to_owned(),
        // Containers have no user namespaces for Chromium's sandbox, and only the tests' own pages
        // are loaded.
        "--no-sandbox".to_owned(),
        "--disable-dev-shm-usage".to_owned(),
        "--disable-gpu".to_owned(),
        "--hide-scrollbars".to_owned(),
        "--no-proxy-server".to_owned(),
        "--disable-component-update".to_owned(),
        // Reusing the renderer saves a third of the CPU time of a page load. The browser's own
        // toolbar, which nobody sees, would take more than half of the CPU time of a start.
        "--disable-features=BackForwardCache,RenderDocument,ProactivelySwapBrowsingInstance,\
         SpareRendererForSitePerProcess,PaintHolding,InitialWebUI,PreloadTopChromeWebUI,\
         WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,WebUIReloadButton,\
         AutofillServerCommunication,MediaRouter,OptimizationHints,Translate"
            .to_owned(),
        "--disable-site-isolation-trials".to_owned(),
        // No script runs long enough to repay an optimising compiler.
        "--js-flags=--no-maglev --no-turbofan".to_owned(),
    ];
    // In Blink, 0 is dark and 1 is light.
    arguments.push(format!("--blink-settings=preferredColorScheme={}", u8::from(!device.dark)));

    // In Chromium's content settings, 1 allows and 2 blocks.
    let script_setting = if device.scripts { 1 } else { 2 };
    json!({ "capabilities": { "alwaysMatch": {
        "browserName": "chrome",
        "goog:loggingPrefs": { "browser": "ALL" },
        "goog:chromeOptions": {
            "args": arguments,
            "prefs": {
                "profile.managed_default_content_settings.javascript": script_setting,
                "intl.accept_languages": "sv",
            },
        },
    } } })
}
