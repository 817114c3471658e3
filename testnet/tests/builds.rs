//! The documented commands share their builds, and compile nothing twice.

use std::collections::BTreeSet;
use std::env;
use std::process::Command;

use crate::tidy::{File, read, root, rust_files};

/// Returns each package of a build with its features.
fn packages_with_features(arguments: &[&str]) -> BTreeSet<String> {
    let output = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
        .args(["tree", "--offline", "--locked", "--prefix=none", "-f", "{p} {f}"])
        .args(arguments)
        .current_dir(root())
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8_lossy(&output.stdout);
    let lines = text.lines().filter(|line| !line.is_empty());
    lines.map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

/// Otherwise the tests would compile the package, and everything above it, a second time.
#[test]
fn the_tests_build_every_package_with_the_features_of_a_plain_build() {
    let plain = packages_with_features(&["--workspace", "-e", "normal,build"]);
    let tests = packages_with_features(&["--workspace", "-e", "normal,build,dev"]);
    assert!(plain.len() > 100, "cargo tree listed only {} packages", plain.len());
    let differing: Vec<_> = plain.difference(&tests).collect();
    assert!(differing.is_empty(), "these get more features in test builds: {differing:#?}");
}

/// Otherwise the README's second command would compile the packages of the first again.
#[test]
fn the_demo_builds_every_package_with_the_features_of_the_tests() {
    let demo = packages_with_features(&["-p", "dela-demo", "-e", "normal,build"]);
    assert!(demo.len() > 100, "cargo tree listed only {} packages", demo.len());
    let tests = packages_with_features(&["--workspace", "-e", "normal,build,dev"]);
    let differing: Vec<_> = demo.difference(&tests).collect();
    assert!(differing.is_empty(), "give these the tests' features in the demo: {differing:#?}");
}

/// With any `lto` setting, even "off", Cargo builds a package in one way for macros and build
/// scripts, and in another once a program links it. Which of them applies depends on `-p`.
#[test]
fn the_development_profile_does_not_set_lto() {
    let manifest = read("Cargo.toml").text;
    let (_, rest) = manifest.split_once("[profile.dev]\n").expect("the profile exists");
    let mut settings = rest.lines().take_while(|line| !line.starts_with('['));
    assert!(!settings.any(|line| line.starts_with("lto")), "remove `lto` from `profile.dev`");
}

#[test]
fn only_the_default_feature_builds_the_sql_engine() {
    let has_engine = |arguments: &[&str]| {
        packages_with_features(arguments).iter().any(|package| package.starts_with("datafusion"))
    };
    for program in ["dela-node", "dela-demo"] {
        assert!(has_engine(&["-p", program]), "{program}");
        assert!(!has_engine(&["-p", program, "--no-default-features"]), "{program}");
    }
}

#[test]
fn the_install_command_builds_no_package_twice() {
    let [node, client] = ["dela-node", "dela-cli"].map(|program| {
        packages_with_features(&["-p", program, "-e", "normal,build", "--features", "shared-build"])
    });
    assert!(node.len() > 100, "cargo tree listed only {} packages", node.len());
    let differing: Vec<_> = node.difference(&client).collect();
    assert!(differing.is_empty(), "give these the client's features in the node: {differing:#?}");
}

/// Otherwise `scripts/test -p CRATE` would compile dependencies again.
#[test]
fn the_features_package_has_the_features_of_the_workspace() {
    let workspace = packages_with_features(&["--workspace", "-e", "normal,build,dev"]);
    let selected = packages_with_features(&["-p", "dela-features", "-e", "normal,build,dev"]);
    let lacking: Vec<_> = workspace.difference(&selected).collect();
    assert!(lacking.is_empty(), "add these to testnet/features/Cargo.toml: {lacking:#?}");
}

#[test]
fn the_tests_have_no_profile_of_their_own() {
    assert!(!read("Cargo.toml").text.contains("[profile.test"), "change `profile.dev` instead");
}

#[test]
fn the_released_demo_leaves_out_test_tools() {
    let test_packages_and_features = ["dela-testnet", "fuzz", "sim", "test-util"];
    let release_build =
        ["-p", "dela-demo", "--no-default-features", "--features=sql", "-e", "normal,build"];

    let packages = packages_with_features(&release_build);

    assert!(packages.iter().any(|package| package.starts_with("dela-node ")), "{packages:#?}");
    for package in packages {
        for word in package.split([' ', ',']) {
            assert!(
                !test_packages_and_features.contains(&word),
                "the demo must not build {package}"
            );
        }
    }
}

/// rustdoc needs seconds to find that a crate has no examples, so `scripts/test` names the others.
#[test]
fn the_examples_of_every_crate_are_run() {
    let script = read("scripts/test").text;
    let listed = script.lines().find(|line| line.starts_with("crates_with_examples=")).unwrap();

    let crates: BTreeSet<String> =
        rust_files().filter(has_doc_example).filter_map(|file| crate_of_source(&file)).collect();

    let options: Vec<String> = crates.iter().map(|name| format!("-p {name}")).collect();
    assert_eq!(
        listed,
        format!("crates_with_examples=({})", options.join(" ")),
        "update scripts/test"
    );
}

fn has_doc_example(file: &File) -> bool {
    let lines = file.text.lines().map(str::trim_start);
    let fences = lines.filter(|line| line.starts_with("/// ```") || line.starts_with("//! ```"));
    // Every second fence opens a block.
    fences.step_by(2).any(|opening| !opening.ends_with("```text"))
}

fn crate_of_source(file: &File) -> Option<String> {
    let (folder, _) = file.path.split_once("/src/")?;
    Some(format!("dela-{}", folder.rsplit('/').next()?))
}
