"""Tests which items scripts/snapshot_rust_api.py lists."""

import subprocess

import pytest
from snapshot_rust_api import Workspace, checks
from trial import ROOT

# In each case, the snapshot must name Shown and must not name Secret.
CASES = {
    "function": "#[doc(hidden)] pub fn Secret() {} pub fn Shown() {}",
    "other attributes": "#[doc(hidden)]\n/// Text.\n#[inline] pub fn Secret() {} pub fn Shown() {}",
    "type": "#[doc(hidden)] pub struct A; impl A { pub fn Secret() {} } pub struct Shown;",
    "module": "#[doc(hidden)] pub mod a { pub struct Secret; } pub struct Shown;",
    "inner attribute": "pub mod a { #![doc(hidden)] pub struct Secret; } pub struct Shown;",
    "method": "pub struct A; impl A { #[doc(hidden)] pub fn Secret() {} pub fn Shown() {} }",
    "impl": "pub struct Shown; #[doc(hidden)] impl Shown { pub fn Secret() {} }",
    "trait method": "pub trait A { #[doc(hidden)] fn Secret(); fn Shown(); }",
    "field": "pub struct A { #[doc(hidden)] pub Secret: u8, pub Shown: u8 }",
    "tuple field": "pub struct A(#[doc(hidden)] pub std::Secret, pub std::Shown);",
    "variant": "pub enum A { #[doc(hidden)] Secret, Shown }",
    "variant field": "pub enum A { B { #[doc(hidden)] Secret: u8, Shown: u8 } }",
    "re-export": "pub struct Shown; #[doc(hidden)] pub use self::Shown as Secret;",
    "glob": "mod a { #[doc(hidden)] pub struct Secret; pub struct Shown; } pub use a::*;",
    "visible re-export": "#[doc(hidden)] pub mod Secret { pub struct Shown; } pub use Secret::Shown;",
    "signature": "#[doc(hidden)] pub struct Secret; pub fn Shown(a: Secret) -> Secret {}",
    "alias": "#[doc(hidden)] pub type Secret<T> = Vec<T>; pub fn a() -> Secret<std::Shown> {}",
    "macro": "identifier!(#[doc(hidden)] Secret, 8);\nidentifier!(Shown, 8);",
}


@pytest.mark.parametrize("case", CASES)
def test_hidden_items_are_left_out(case, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    library = tmp_path / "protocol/src/lib.rs"
    library.parent.mkdir(parents=True)
    library.write_text(CASES[case])
    subprocess.run(["git", "init", "--quiet"], check=True)
    subprocess.run(["git", "add", library], check=True)
    tree = subprocess.check_output(["git", "write-tree"], text=True).strip()

    snapshot = "\n".join(checks(Workspace(tree)))

    assert "Shown" in snapshot
    assert "Secret" not in snapshot


def test_the_current_commit_can_be_read(monkeypatch):
    monkeypatch.chdir(ROOT)
    assert "use dela_cli::Client as _;" in list(checks(Workspace("HEAD")))
