//! A node says in time what a dead or damaged disk would cost.

use std::fs;
use std::os::unix::fs::{FileExt as _, PermissionsExt as _};

use serde_json::Value;

use crate::nodes::{Node, prepare_single_node, start_chartered_federation, start_single_node};
use crate::outcome::assert_contains;

fn problem(node: &Node, id: &str) -> Option<Value> {
    let report: Value = serde_json::from_str(&node.doctor_json()).unwrap();
    report["problems"].as_array()?.iter().find(|problem| problem["id"] == id).cloned()
}

fn single_copies(node: &Node) -> [bool; 2] {
    ["keys", "files"].map(|what| problem(node, &format!("backup-single-copy-{what}")).is_some())
}

fn flip_bit(path: &std::path::Path, at: impl Fn(&[u8]) -> usize) {
    let bytes = fs::read(path).unwrap();
    let at = at(&bytes);
    let file = fs::File::options().write(true).open(path).unwrap();
    file.write_all_at(&[bytes[at] ^ 1], at as u64).unwrap();
}

fn with_file() -> Node {
    let node = start_single_node();
    assert_eq!(single_copies(&node), [false, false]);
    node.upload_csv(&node.publish("Bidrag"), "bidrag.csv", "Förening,Belopp\nProvby IF,100\n");
    node.wait_until("both are problems", || single_copies(&node) == [true, true]);
    node
}

/// Downloads a recovery key and registers it, as staff do. Returns the path of its file.
fn save_recovery_key_on_the_page(node: &Node) -> String {
    let agent =
        ureq::Agent::new_with_config(ureq::config::Config::builder().max_redirects(0).build());
    let page = format!("{}/share/recovery-key", node.url);
    let sign_in = agent.post(format!("{}/share/sign-in", node.url)).header("Origin", &node.url);
    let signed_in = sign_in.send_form([("token", node.operator_token())]).unwrap();
    let cookie = signed_in.headers()["set-cookie"].to_str().unwrap().split(';').next().unwrap();
    let get = |url: &str| {
        agent.get(url).header("Cookie", cookie).call().unwrap().body_mut().read_to_string().unwrap()
    };

    let form = get(&page);
    let secret = form.split("name=\"secret\" value=\"").nth(1).unwrap().split('"').next().unwrap();
    let key = get(&format!("{page}/new"));
    let part = |name, value| {
        format!("--x\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
    };
    let body = part("secret", secret) + &part("key", &key) + "--x--\r\n";
    let register = agent.post(&page).header("Origin", &node.url).header("Cookie", cookie);
    register.content_type("multipart/form-data; boundary=x").send(body).unwrap();
    node.write_work_file("dela-recovery-key.pem", key)
}

#[test]
fn keys_and_files_on_one_machine_are_problems_until_staff_accept_that() {
    let node = with_file();
    node.back_up_to("on-the-same-disk.tar");
    assert_eq!(single_copies(&node), [true, true]);

    node.dela(&["doctor", "--accept-single-copy"]);

    assert_eq!(single_copies(&node), [false, false]);
}

#[test]
fn a_recovery_key_saves_the_keys_and_a_backup_that_leaves_the_disk_saves_the_files() {
    let node = with_file();

    let key = save_recovery_key_on_the_page(&node);
    assert_eq!(single_copies(&node), [false, true]);

    node.delad(&["backup", &node.work_file("staging"), "--", "true"]);
    assert_eq!(single_copies(&node), [false, false]);

    node.stop();
    fs::set_permissions(&key, fs::Permissions::from_mode(0o600)).unwrap();
    let draft = node.work_file("draft");
    node.delad(&["recovery", "begin", &draft]);
    node.delad(&["recovery", "sign", &draft, "--key", &key, "--yes"]);
    node.delad(&["recovery", "finish", &draft]);
    node.start();
    node.publish("Efteråt");
}

#[test]
fn a_passphrase_file_that_is_gone_or_changed_is_a_problem_before_the_next_start() {
    let node = prepare_single_node();
    let passphrase = node.write_work_file("passphrase", "a made-up passphrase\n");
    fs::set_permissions(&passphrase, fs::Permissions::from_mode(0o600)).unwrap();
    node.set_environment(&[&format!("DELA_PASSPHRASE_FILE={passphrase}")]);
    node.start();
    let would_start = || problem(&node, "state-next-start").is_none();
    assert!(would_start());

    let elsewhere = node.work_file("elsewhere");
    fs::rename(&passphrase, &elsewhere).unwrap();
    assert!(!would_start());
    fs::rename(&elsewhere, &passphrase).unwrap();
    assert!(would_start());
    fs::write(&passphrase, "another one\n").unwrap();
    assert!(!would_start());
}

#[test]
fn damage_in_the_store_of_a_running_node_is_reported_and_costs_nothing() {
    let node = start_single_node();
    let datasets = ["Bidrag", "Badplatser", "Budget"].map(|title| node.publish(title));
    flip_bit(&node.data.join("store/db"), |bytes| {
        bytes.iter().rposition(|byte| *byte != 0).unwrap() / 2
    });

    node.wait_until("the damage is found", || problem(&node, "state-store").is_some());
    node.stop();
    node.start();

    for dataset in datasets {
        node.get_json(&format!("/api/v1/datasets/{dataset}"));
    }
}

#[test]
fn a_council_act_that_fails_its_verification_is_a_problem() {
    let [founder, member] = start_chartered_federation("");
    member.stop();
    founder.stop();
    flip_bit(&founder.data.join("council-acts"), |bytes| bytes.len() - 20);

    founder.launch();
    founder.wait_for_status("it responds", |_| true);

    assert_contains(&problem(&founder, "state-council-acts").unwrap().to_string(), "backup");
}

#[test]
fn a_table_becomes_whole_soon_after_a_failure_of_the_machine() {
    let node = start_single_node();
    let dataset = node.publish("Fakturor");
    let add_part = |name: &str, amount: u32| {
        let file = node.write_work_file(name, format!("namn,belopp\n{name},{amount}\nnoll,0\n"));
        node.dela(&["put", &file, "--dataset", &dataset, "--part-of", "alla", "--anyway"]);
    };
    let sum_is = |sum: u32| {
        let answer = node.try_get_json(&format!("/api/v1/datasets/{dataset}/rows?belopp__sum"));
        answer.is_some_and(|answer| answer["rows"][0]["belopp__sum"] == sum)
    };
    add_part("a.csv", 1);
    add_part("b.csv", 10);
    node.wait_until("the first sum", || sum_is(11));

    let (folder, elsewhere) = (node.data.join("combined"), node.work_file("combined"));
    fs::rename(&folder, &elsewhere).unwrap();
    fs::write(&folder, "").unwrap();
    add_part("c.csv", 100);
    let log = node.member().log();
    let has_failed = || fs::read_to_string(&log).unwrap().contains("a combined table");
    node.wait_until("a failure", || !sum_is(111) && has_failed());
    fs::remove_file(&folder).unwrap();
    fs::rename(&elsewhere, &folder).unwrap();

    node.wait_until("the whole sum", || sum_is(111));
}

#[test]
fn an_interrupted_restore_never_becomes_a_new_agency() {
    let node = prepare_single_node();
    fs::create_dir_all(node.data.join("restoring")).unwrap();

    let refused = node.run_delad(&["init"]);

    assert_contains(&refused.stderr, "run `delad restore` again");
    assert!(!node.data.join("inception.cose").exists());
}

#[test]
fn verifying_a_folder_finds_damage_in_an_earlier_backup() {
    let node = with_file();
    let folder = node.work_file("backups");
    node.delad(&["backup", &folder, "--keep", "3"]);
    let earlier = fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path());
    let earlier = earlier.into_iter().find(|path| path.extension().is_some_and(|end| end == "tar"));
    node.delad(&["backup", &folder, "--keep", "3"]);
    fs::write(earlier.unwrap(), "damaged").unwrap();

    assert_contains(&node.run_delad(&["backup", "--verify", &folder]).stderr, "verification");

    let cause = &problem(&node, "backup-failed").unwrap()["cause"];
    assert_contains(&cause.to_string(), "is damaged");
}
