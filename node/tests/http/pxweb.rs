//! A mock `PxWeb` server for official statistics. It describes its tables, limits the number of
//! cells per response, and puts a timestamp in every response.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

use serde_json::{Value, json};

/// Where its table is, below its address.
pub(crate) const TABLE: &str = "/OV0104/v1/doris/sv/ssd/BE/Folkmangd";

/// Where version 2 of its API has the same.
pub(crate) const TABLE_2: &str = "/api/v2/tables/TAB1";

/// A server on loopback; it ends with the test.
pub(crate) struct PxWeb {
    pub(crate) url: String,
    state: Arc<Mutex<State>>,
}

struct State {
    periods: Vec<String>,
    /// How many numbers it gives out at a time.
    cells_max: usize,
    /// How many questions it answers before it wants to be left alone.
    patience: usize,
    questions: Vec<Value>,
}

impl PxWeb {
    /// Starts a server with a table of four regions, two sexes and so many years.
    pub(crate) fn start(years: usize, cells_max: usize) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let periods = (0..years).map(|year| (2_000 + year).to_string()).collect();
        let state = State { periods, cells_max, patience: usize::MAX, questions: Vec::new() };
        let state = Arc::new(Mutex::new(state));
        let shared = Arc::clone(&state);
        thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                answer(stream, &mut shared.lock().unwrap());
            }
        });
        Self { url, state }
    }

    /// Adds a year to the table.
    pub(crate) fn next_year(&self) {
        let mut state = self.state.lock().unwrap();
        let next = 2_000 + state.periods.len();
        state.periods.push(next.to_string());
    }

    /// Lets it answer so many questions more.
    pub(crate) fn set_patience(&self, questions: usize) {
        self.state.lock().unwrap().patience = questions;
    }

    /// Returns what it was asked for numbers.
    pub(crate) fn questions(&self) -> Vec<Value> {
        self.state.lock().unwrap().questions.clone()
    }
}

impl State {
    fn variables(&self) -> [(&'static str, &'static str, Vec<String>); 3] {
        let regions = ["00", "01", "0114", "0180"].map(str::to_owned).to_vec();
        let sexes = ["1", "2"].map(str::to_owned).to_vec();
        [("Region", "region", regions), ("Kon", "kön", sexes), ("Tid", "år", self.periods.clone())]
    }

    fn metadata(&self) -> Value {
        let variables = self.variables().map(|(code, text, values)| {
            let mut variable =
                json!({ "code": code, "text": text, "values": values, "valueTexts": values });
            if code == "Tid" {
                variable["time"] = true.into();
            }
            variable
        });
        json!({ "title": "Folkmängd efter region, kön och år", "variables": variables })
    }

    /// The same, as version 2 has it: a JSON-stat dataset without numbers.
    fn metadata_2(&self) -> Value {
        let variables = self.variables();
        let dimensions = variables.iter().map(|(code, text, values)| {
            let label: serde_json::Map<_, _> =
                values.iter().map(|value| (value.clone(), value.clone().into())).collect();
            let category = json!({ "index": values, "label": label });
            ((*code).to_owned(), json!({ "label": text, "category": category }))
        });
        let dimension: serde_json::Map<_, _> = dimensions.collect();
        let id = variables.each_ref().map(|(code, ..)| *code);
        json!({ "class": "dataset", "id": id, "dimension": dimension, "role": { "time": ["Tid"] } })
    }

    /// Answers with the numbers that a question chooses; where those are too many, with none.
    fn numbers(&mut self, question: &Value) -> (u16, Vec<u8>) {
        self.questions.push(question.clone());
        let chosen = self.variables().map(|(code, text, all)| {
            let is_asked = |one: &&Value| one["code"] == code || one["variableCode"] == code;
            let asked = question["query"].as_array().or(question["selection"].as_array());
            let asked = asked.unwrap().iter().find(is_asked).unwrap();
            let values = asked.get("valueCodes").unwrap_or(&asked["selection"]["values"]);
            let values: Vec<String> = serde_json::from_value(values.clone()).unwrap();
            (text, if values == ["*"] { all } else { values })
        });
        let cells: usize = chosen.iter().map(|(_, values)| values.len()).product();
        if cells > self.cells_max {
            return (403, br#"{"error":"Too many values selected"}"#.to_vec());
        }
        let values = chosen
            .iter()
            .map(|(text, values)| format!("VALUES(\"{text}\")=\"{}\";\r\n", values.join("\",\"")));
        let moment = self.questions.len();
        let text = format!(
            "CHARSET=\"ANSI\";\r\nAXIS-VERSION=\"2010\";\r\nCODEPAGE=\"iso-8859-1\";\r\n\
             LANGUAGE=\"sv\";\r\nCREATION-DATE=\"20260103 08:{moment:02}\";\r\n\
             TITLE=\"Folkmängd\";\r\nCONTENTS=\"Folkmängd\";\r\nUNITS=\"antal\";\r\n\
             STUB=\"region\",\"kön\";\r\nHEADING=\"år\";\r\n{}DATA=\r\n{};\r\n",
            values.collect::<String>(),
            (0..cells).map(|cell| (100 + cell).to_string()).collect::<Vec<_>>().join(" "),
        );
        (200, text.chars().map(|c| u8::try_from(u32::from(c)).unwrap()).collect())
    }
}

fn answer(mut stream: TcpStream, state: &mut State) {
    let mut reader = BufReader::new(stream.try_clone().unwrap());
    let mut head = Vec::new();
    for line in reader.by_ref().lines().map_while(Result::ok) {
        if line.is_empty() {
            break;
        }
        head.push(line.to_ascii_lowercase());
    }
    let length = head.iter().find_map(|line| line.strip_prefix("content-length:"));
    let mut body = vec![0; length.map_or(0, |length| length.trim().parse().unwrap())];
    reader.read_exact(&mut body).unwrap();
    let (status, body) = match head.first() {
        None => return,
        Some(_) if state.patience == 0 => (429, b"429 - Too many requests".to_vec()),
        Some(line) if line.starts_with("post ") && !line.contains("/v2/") => {
            state.numbers(&serde_json::from_slice(&body).unwrap())
        }
        Some(line)
            if line.starts_with("post /api/v2/tables/tab1/data?lang=sv&outputformat=px ") =>
        {
            state.numbers(&serde_json::from_slice(&body).unwrap())
        }
        Some(line) if line.starts_with("get /api/v2/tables/tab1/metadata?lang=sv ") => {
            (200, state.metadata_2().to_string().into_bytes())
        }
        Some(line) if line.contains("/v2/") => (404, Vec::new()),
        Some(_) => (200, state.metadata().to_string().into_bytes()),
    };
    state.patience = state.patience.saturating_sub(1);
    let head = format!(
        "HTTP/1.1 {status} X\r\nContent-Type: application/octet-stream\r\nRetry-After: 10\r\n\
         Content-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    );
    // The other side may have gone.
    drop(stream.write_all(&[head.as_bytes(), &body].concat()));
}
