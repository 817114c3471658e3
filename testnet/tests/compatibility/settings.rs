//! The released settings still take effect, from a file and from the environment.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::{PROGRAM, assert_unbroken, released_lines};

/// Returns what `delad config` prints with this settings file and environment variable.
fn effective(home: &Path, file: &str, variable: Option<(String, String)>) -> String {
    let path = home.join("settings.toml");
    fs::write(&path, file).expect("the folder is writable");
    let mut command = Command::new(PROGRAM);
    command.args(["node", "--", "config", "--config"]).arg(path);
    let output = command.env_clear().env("HOME", home).envs(variable).output();
    String::from_utf8_lossy(&output.expect("the program starts").stdout).into_owned()
}

#[test]
fn every_released_setting_takes_effect() {
    let home = tempfile::tempdir().unwrap();
    let defaults = effective(home.path(), "", None);
    let data = defaults.lines().find_map(|line| line.strip_prefix("data = ")).unwrap();
    let data = Path::new(data.trim_matches('"'));
    assert!(data.starts_with(home.path()), "{}", data.display());
    // Some of the released settings name these files.
    fs::create_dir_all(data.join("texter")).unwrap();
    fs::write(data.join("texter/about.sv.txt"), "Om Provbys data.").unwrap();
    fs::write(data.join("logo.svg"), r#"<svg xmlns="http://www.w3.org/2000/svg"/>"#).unwrap();

    let mut broken = Vec::new();
    for line in &released_lines("settings.toml") {
        // Settings that are valid only together share a line, joined by ` & `.
        let settings: Vec<_> =
            line.split(" & ").map(|one| one.split_once(" = ").unwrap()).collect();
        let (first, value) = settings[0];
        let (name, text) = match first.rsplit_once('.') {
            Some((table, _)) => {
                let prefix = format!("{table}.");
                let pair = |(key, value): &(&str, &str)| {
                    format!("{}={value}", key.trim_start_matches(&prefix))
                };
                let inner =
                    format!("{{{}}}", settings.iter().map(pair).collect::<Vec<_>>().join(","));
                // A variable cannot have dotted keys.
                let mut path = table.split('.');
                (path.next().unwrap(), path.rfold(inner, |text, key| format!("{{{key}={text}}}")))
            }
            None => (first, value.trim_matches('"').to_owned()),
        };
        let variable = (format!("DELA_{}", name.to_uppercase()), text);
        for (origin, printed) in [
            ("a file", effective(home.path(), &line.replace(" & ", "\n"), None)),
            ("the environment", effective(home.path(), "", Some(variable))),
        ] {
            for (key, value) in &settings {
                // A list of tables is printed one field to a line.
                let value = value
                    .strip_prefix("[{url=")
                    .or_else(|| value.strip_prefix("[{address="))
                    .and_then(|it| it.split(',').next())
                    .unwrap_or(value);
                // The value is looked for under any key, because the old key may be an alias.
                let count = |printed: &str| printed.matches(&format!(" = {value}\n")).count();
                if count(&printed) <= count(&defaults) {
                    broken.push(format!("{key} has no effect in {origin}"));
                }
            }
        }
    }
    assert_unbroken(&broken);
}
