//! A mock PxWeb server with one table, in versions 1 and 2 of the API.
//!
//! It follows the real servers' source: `SSDHandler` in PxWeb, `TablesApiController` in PxWeb's
//! version 2, and `PXFileSerializer`, which both use.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

use serde_json::{Value, json};

/// The table's path at Statistics Sweden. The server has it under any application name.
pub(crate) const TABLE: &str = "/OV0104/v1/doris/sv/ssd/BE/Folkmangd";

/// The table's path in version 2.
pub(crate) const TABLE_2: &str = "/api/v2/tables/TAB1";

/// A mock server on loopback, which runs until the test ends.
pub(crate) struct PxWeb {
    pub(crate) url: String,
    state: Arc<Mutex<State>>,
}

/// The server's settings and its table.
pub(crate) struct State {
    pub(crate) regions: Vec<String>,
    periods: Vec<String>,
    cells_max: usize,
    /// Version 1 omits the values of a variable that has more.
    pub(crate) values_max: usize,
    pub(crate) calls_per_second: usize,
    /// Whether the configuration can be reached.
    pub(crate) has_config: bool,
    /// The status and body with which version 1 responds after it has closed.
    pub(crate) closed: Option<(u16, &'static str)>,
    pub(crate) has_version_2: bool,
    /// Tables in a database have `TABLEID`, and those in files usually do not.
    pub(crate) has_table_id: bool,
    pub(crate) contents: &'static str,
    /// How many requests it accepts before its rate limit is reached.
    patience: usize,
    questions: Vec<Value>,
    /// The target of every request, in lower case.
    pub(crate) requests: Vec<String>,
}

/// A variable's code, its Swedish and English names, and its values.
type Variable = (&'static str, [&'static str; 2], Vec<String>);

type Response = (u16, Vec<u8>);

impl PxWeb {
    /// Starts a server with a table of four regions, two sexes and this many years.
    /// It refuses a query for more than `cells_max` cells.
    pub(crate) fn start(years: usize, cells_max: usize) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let state = Arc::new(Mutex::new(State {
            regions: ["00", "01", "0114", "0180"].map(str::to_owned).to_vec(),
            periods: (0..years).map(|year| (2_000 + year).to_string()).collect(),
            cells_max,
            values_max: 1_000,
            calls_per_second: 1_000,
            has_config: true,
            closed: None,
            has_version_2: true,
            has_table_id: true,
            contents: "Folkmängd",
            patience: usize::MAX,
            questions: Vec::new(),
            requests: Vec::new(),
        }));
        let shared = Arc::clone(&state);
        thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                serve(stream, &mut shared.lock().unwrap());
            }
        });
        Self { url, state }
    }

    /// Reads or changes the server's state.
    pub(crate) fn with<T>(&self, access: impl FnOnce(&mut State) -> T) -> T {
        access(&mut self.state.lock().unwrap())
    }

    /// Adds a year to the table.
    pub(crate) fn next_year(&self) {
        self.with(|state| state.periods.push((2_000 + state.periods.len()).to_string()));
    }

    /// Makes the server accept only this many more requests.
    pub(crate) fn set_patience(&self, requests: usize) {
        self.with(|state| state.patience = requests);
    }

    /// Returns the data queries that it has received.
    pub(crate) fn questions(&self) -> Vec<Value> {
        self.with(|state| state.questions.clone())
    }
}

fn reply(status: u16, body: &Value) -> Response {
    (status, body.to_string().into_bytes())
}

fn problem(status: u16, title: &str) -> Response {
    reply(status, &json!({ "type": "Parameter error", "title": title, "status": status }))
}

impl State {
    fn variables(&self) -> [Variable; 3] {
        [
            ("Region", ["region", "area"], self.regions.clone()),
            ("Kon", ["kön", "sex"], ["1", "2"].map(str::to_owned).to_vec()),
            ("Tid", ["år", "year"], self.periods.clone()),
        ]
    }

    fn version_1(&mut self, path: &str, query: &str, body: Option<&Value>) -> Response {
        if let Some((status, notice)) = self.closed {
            return (status, notice.into());
        }
        if query == "config" && self.has_config {
            let config = json!({ "maxValues": self.values_max, "maxCells": self.cells_max,
                "maxCalls": self.calls_per_second, "timeWindow": 1, "CORS": true });
            return reply(200, &config);
        }
        if path.ends_with('/') {
            return reply(200, &json!([{ "id": "BE", "type": "l", "text": "Befolkning" }]));
        }
        if let Some(body) = body {
            let refusal = reply(403, &json!({ "error": "Too many values selected" }));
            return self.numbers(body).unwrap_or(refusal);
        }

        let variables = self.variables().map(|(code, names, values)| {
            let mut variable =
                json!({ "code": code, "text": names[usize::from(path.contains("/en/"))] });
            if values.len() <= self.values_max {
                variable["values"] = json!(values);
                variable["valueTexts"] = json!(values);
            }
            if code == "Tid" {
                variable["time"] = true.into();
            }
            variable
        });
        reply(
            200,
            &json!({ "title": "Folkmängd efter region, kön och år", "variables": variables }),
        )
    }

    fn version_2(&mut self, path: &str, query: &str, body: Option<&Value>) -> Response {
        match (path, body) {
            _ if !self.has_version_2 => (404, Vec::new()),
            ("config", None) if self.has_config => {
                let config = json!({ "apiVersion": "2.0.0", "maxDataCells": self.cells_max,
                    "maxCallsPerTimeWindow": self.calls_per_second, "timeWindow": 1 });
                reply(200, &config)
            }
            ("tables", None) => {
                let hits = query.contains("query=be0101n1&").then(|| json!({ "id": "TAB1" }));
                reply(200, &json!({ "language": "sv", "tables": hits.as_slice() }))
            }
            ("tables/tab1/metadata", None) => reply(200, &self.description_2()),
            ("tables/tab1/data", Some(body)) if query.contains("outputformat=px") => {
                self.numbers(body).unwrap_or_else(|| problem(400, "Too many cells selected"))
            }
            _ => problem(404, "Non-existent table"),
        }
    }

    /// A JSON-stat dataset without numbers.
    fn description_2(&self) -> Value {
        let variables = self.variables();
        let dimensions = variables.iter().map(|(code, [name, _], values)| {
            let pairs = values.iter().cloned().zip(0_u32..);
            let index: Value = pairs.collect();
            let label: Value = values.iter().map(|value| (value.clone(), value.clone())).collect();
            (*code, json!({ "label": name, "category": { "index": index, "label": label } }))
        });
        let px = json!({ "tableid": "TAB1", "matrix": "BE0101N1", "contents": self.contents });
        json!({
            "version": "2.0", "class": "dataset", "label": self.contents,
            "id": variables.each_ref().map(|(code, ..)| *code), "role": { "time": ["Tid"] },
            "dimension": dimensions.collect::<Value>(), "extension": { "px": px }, "value": [],
        })
    }

    /// Returns the numbers that a query selects, unless they are too many.
    fn numbers(&mut self, question: &Value) -> Option<Response> {
        self.questions.push(question.clone());
        let chosen = self.variables().map(|(code, names, all)| {
            let is_asked = |one: &&Value| one["code"] == code || one["variableCode"] == code;
            let asked = question["query"].as_array().or(question["selection"].as_array());
            let asked = asked.unwrap().iter().find(is_asked).unwrap();
            let values = asked.get("valueCodes").unwrap_or(&asked["selection"]["values"]);
            let mut values: Vec<String> = serde_json::from_value(values.clone()).unwrap();
            if asked["selection"]["filter"] == "top" {
                let count = all.len().min(values[0].parse().unwrap());
                let skipped = if code == "Tid" { all.len() - count } else { 0 };
                values = all[skipped..][..count].to_vec();
            } else if values == ["*"] {
                values = all;
            }
            (code, names, values)
        });
        let cells: usize = chosen.iter().map(|(_, _, values)| values.len()).product();
        (cells <= self.cells_max).then(|| (200, self.pc_axis(&chosen)))
    }

    /// Writes Latin-1 with the time of the request, and Swedish first whatever was requested.
    fn pc_axis(&self, chosen: &[Variable; 3]) -> Vec<u8> {
        let mut lines = vec![
            "CHARSET=\"ANSI\";\r\nAXIS-VERSION=\"2010\";\r\nCODEPAGE=\"iso-8859-1\";".to_owned(),
            "LANGUAGE=\"sv\";\r\nLANGUAGES=\"sv\",\"en\";\r\nMATRIX=\"BE0101N1\";".to_owned(),
            format!("CREATION-DATE=\"20260103 08:{:02}\";", self.questions.len()),
        ];
        lines.extend(self.has_table_id.then(|| "TABLEID=\"TAB1\";".to_owned()));

        for (at, tag, title, unit) in
            [(0, "", self.contents, "antal"), (1, "[en]", "Population", "number")]
        {
            let [region, sex, year] = chosen.each_ref().map(|(_, names, _)| names[at]);
            lines.push(format!("TITLE{tag}=\"{title}\";\r\nCONTENTS{tag}=\"{title}\";"));
            lines.push(format!("STUB{tag}=\"{region}\",\"{sex}\";\r\nHEADING{tag}=\"{year}\";"));
            for (code, names, values) in chosen {
                let name = names[at];
                let values = values.join("\",\r\n\"");
                lines.push(format!("VARIABLECODE{tag}(\"{name}\")=\"{code}\";"));
                lines.push(format!("VALUES{tag}(\"{name}\")=\"{values}\";"));
                lines.push(format!("CODES{tag}(\"{name}\")=\"{values}\";"));
            }
            lines.push(format!("UNITS{tag}=\"{unit}\";"));
        }

        // A number consists of the digits of its codes, so it is the same in every selection.
        let numbers = chosen.iter().fold(vec!["1".to_owned()], |starts, (_, _, values)| {
            let join = |start: &String, code: &String| start.clone() + code.trim_start_matches('R');
            starts
                .iter()
                .flat_map(|start| values.iter().map(move |code| join(start, code)))
                .collect()
        });
        lines.push(format!("DATA=\r\n{} \r\n;", numbers.join(" ")));
        lines.join("\r\n").chars().map(|c| u8::try_from(u32::from(c)).unwrap()).collect()
    }

    fn respond(&mut self, target: &str, body: Option<&Value>) -> Response {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        if path == "/robots.txt" {
            return (404, Vec::new());
        }
        self.requests.push(target.to_owned());
        let Some(patience) = self.patience.checked_sub(1) else {
            return reply(429, &json!({ "error": "429 - Too many requests" }));
        };
        self.patience = patience;
        match path.strip_prefix("/api/v2/") {
            Some(path) => self.version_2(path, query, body),
            None if path.contains("/api/v2/") => (404, Vec::new()),
            None => self.version_1(path, query, body),
        }
    }
}

fn serve(mut stream: TcpStream, state: &mut State) {
    let mut reader = BufReader::new(stream.try_clone().unwrap());
    let lines = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
    let head: Vec<String> = lines.map(|line| line.to_ascii_lowercase()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length:"));
    let mut body = vec![0; length.map_or(0, |length| length.trim().parse().unwrap())];
    reader.read_exact(&mut body).unwrap();
    let Some(target) = head.first().and_then(|line| line.split(' ').nth(1)) else { return };
    let (status, body) = state.respond(target, serde_json::from_slice(&body).ok().as_ref());
    let retry = if status == 429 { "Retry-After: 10\r\n" } else { "" };
    let head = format!(
        "HTTP/1.1 {status} X\r\nContent-Type: application/octet-stream\r\n{retry}\
         Content-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    // The client may have disconnected.
    drop(stream.write_all(&[head.as_bytes(), &body].concat()));
}
