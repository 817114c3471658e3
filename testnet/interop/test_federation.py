"""Checks admission and the council with real nodes on loopback. Needs openssl."""

import json
import re
import shutil
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from trial import (
    Node,
    Trial,
    require,
    require_failure,
    run,
)

# The agencies that each domain confirms.
PROOFS: dict[str, list[str]] = {}


class Domains(BaseHTTPRequestHandler):
    """An HTTP proxy behind which every domain serves its proof over HTTPS."""

    def do_CONNECT(self) -> None:
        self.send_response(200)
        self.end_headers()
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain("site.pem", "site.key")
        with tls.wrap_socket(self.connection, server_side=True) as stream:
            Domains(stream, self.client_address, self.server)

    def do_GET(self) -> None:
        body = json.dumps({"agencies": PROOFS.get(self.headers["Host"], [])}).encode()
        self.send_response(200 if self.path == "/.well-known/dela.json" else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        pass


def serve_domains() -> str:
    """Starts the proxy, and returns the settings that use it."""
    new = "openssl req -x509 -days 2 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256"
    require(run(*f"{new} -subj /CN=Prov -keyout ca.key -out ca.pem".split()))
    site = f"{new} -subj /CN=site -CA ca.pem -CAkey ca.key -keyout site.key -out site.pem"
    site += " -addext subjectAltName=DNS:*.prov.example -addext basicConstraints=CA:FALSE"
    require(run(*site.split()))
    server = ThreadingHTTPServer(("127.0.0.1", 0), Domains)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    proxy = f"http://127.0.0.1:{server.server_port}"
    return f'[outbound]\nproxy = "{proxy}"\ndelegate_address_check = true\nca_file = "{Path("ca.pem").resolve()}"\n'


def govern(node: Node, *words: str) -> Any:
    return require(node.dela("--json", "federation", *words)).json()


def members(node: Node) -> list[str]:
    return sorted(it["name"] for it in govern(node)["members"] if it["standing"] == "member")


def start(
    trial: Trial,
    name: str,
    settings: str = "",
    inviter: Node | None = None,
    old: Path | None = None,
) -> Node:
    """Starts a node, whose agency has the name before any hyphen. It applies to the inviter."""
    node = Node(trial, name)
    node.command[0] = str((old or trial.binaries) / "delad")
    node.command[-1] = name.partition("-")[0]
    node.configure(settings)
    if inviter:
        require(node.delad("join", govern(inviter, "invite")["invitation"]))
    node.start()
    if inviter:
        own = govern(node)["own"]["agency"]
        trial.wait_for("an application", lambda: own in str(govern(inviter)))
    return node


def test_only_expected_agencies_with_a_proof_get_an_automatic_vote(trial):
    seat = start(trial, "Ordby", serve_domains())
    numbers = {
        "Aby": "412000-1070",
        "Beby": "412000-1088",
        "Ceby": "412000-1096",
        "Deby": "412000-1104",
    }

    def apply(name: str, claims: str, proves: bool = True) -> None:
        domain = f"{claims.lower()}.prov.example"
        node = start(
            trial, name, f'domain = "{domain}"\norganisation_number = "{numbers[claims]}"\n', seat
        )
        PROOFS.setdefault(domain, []).extend([govern(node)["own"]["agency"]] * proves)
        trial.stop(name)

    def expect(*names: str) -> None:
        rows = [f"{name};{numbers[name]};{name.lower()}.prov.example\n" for name in names]
        Path("list.csv").write_text("Namn;Orgnr;Domän\n" + "".join(rows))
        govern(seat, "expect", "list.csv")

    apply("Aby-impostor", "Aby", proves=False)
    apply("Aby", "Aby")
    apply("Annat", "Beby")
    apply("Ceby", "Ceby")
    govern(seat, "refuse", "Ceby")
    expect("Aby", "Beby", "Ceby")
    trial.wait_for("an admission", lambda: len(members(seat)) > 1)
    assert members(seat) == ["Aby", "Ordby"], "another name and a refused agency get no vote"
    (real,) = PROOFS["aby.prov.example"]
    assert real in str(govern(seat)["members"]), "the agency with the proof is admitted"

    govern(seat, "revoke", real, "--records", "purge")
    require(seat.delad("backup", "seat.tar"))
    assert run("tar", "-tf", "seat.tar").matches("expected-members"), "a backup has the list"
    govern(seat, "expect", "--clear")
    apply("Aby-again", "Aby")
    apply("Deby", "Deby")
    expect("Aby", "Deby")
    trial.wait_for("another admission", lambda: "Deby" in members(seat))
    assert members(seat) == ["Deby", "Ordby"], "new keys do not revive a revoked agency"


def test_a_bad_entry_in_the_list_of_expected_members_is_named(trial):
    seat = start(trial, "Ordby")
    Path("list.csv").write_text("domain,name,orgnr\nhttps://aby.example/,Aby,412000-1070\n")
    require_failure(seat.dela("federation", "expect", "list.csv"), r"entry 1 \(Aby\)")


def recover_seat(trial: Trial, seat: Node, witness: Node) -> None:
    """Loses the only seat's council key, replaces it, and amends the charter."""
    key = re.findall("[0-9a-f]{64}", require(seat.delad("recovery", "key", "holder.key")).stdout)[0]
    govern(seat, "rotate", "--recovery-key", key)
    Path("agency.json").write_text(require(seat.dela("agencies", seat.name, "--json")).stdout)
    (seat.data / "council.key").unlink()
    seat.start("--peer", witness.address)
    require_failure(seat.dela("doctor"), "seat's key")
    trial.stop(seat.name)
    for step in (
        "begin draft --statements agency.json",
        "sign draft --key holder.key --yes",
        "finish draft",
    ):
        require(seat.delad("recovery", *step.split()))
    seat.start("--peer", witness.address)
    trial.wait_for("a recovery gives the seat back", lambda: govern(seat)["own"]["has_seat"])
    govern(seat, "amend", "--name", "Återställd")


def test_a_seat_recovers_from_a_lost_council_key(trial):
    seat = start(trial, "Ensamby")
    member = start(trial, "Vittneby", inviter=seat)
    govern(seat, "admit", "--all")
    recover_seat(trial, seat, member)
    key = govern(seat)["own"]["council_key"]
    trial.wait_for(
        "others follow the new key", lambda: govern(member)["charter"]["seats"][0]["key"] == key
    )


def support(trial: Trial, node: Node, moved: Any, *flags: str) -> None:
    motion = moved["motion"]["id"]
    trial.wait_for("a motion", lambda: motion in str(govern(node)["motions"]))
    govern(node, "vote", motion, *flags)


def serves(trial: Trial, publisher: Node, reader: Node) -> None:
    file = Path(f"{publisher.name}.csv")
    file.write_text(f"Namn,Antal\n{publisher.name},1\n")
    iri = f"https://{publisher.name.lower()}.example/prov"
    dataset = (
        f'<{iri}> a <http://www.w3.org/ns/dcat#Dataset>; <http://purl.org/dc/terms/title> "Prov".'
    )
    Path("dataset.ttl").write_text(dataset)
    require(publisher.dela("import", "dataset.ttl"))
    require(publisher.dela("put", file.name, "--dataset", iri))
    url = f"http://127.0.0.1:{reader.port}/dataset/{publisher.dela('show', iri, '--json').json()['id']}"
    trial.wait_for(
        f"{reader.name} serves the file of {publisher.name}",
        lambda: run("curl", "-fs", f"{url}/file/{file}").stdout == file.read_text(),
    )


def test_a_federation_is_shared_with_release_0_2_0(trial, pytestconfig):
    named = pytestconfig.getoption("binaries_0_2_0")
    if not named:
        pytest.skip("run scripts/try-previous-release")
    old = pytestconfig.invocation_params.dir / named
    founder = start(trial, "Gammelby", old=old)
    first, second, lapsed = (start(trial, it, inviter=founder) for it in ("Nyby", "Tvåby", "Borta"))
    for node in (first, second):
        govern(founder, "admit", node.name)
    # Under the earlier rules, this amendment ends the admission that follows it.
    handover = govern(founder, "amend", "--seat", first.name, "--seat", second.name)
    govern(founder, "admit", lapsed.name)
    for node in (first, second):
        support(trial, node, handover, "--force")
    nodes = (founder, first, second)
    trial.wait_for(
        "the releases agree",
        lambda: all(len(members(it)) == 3 and govern(it)["charter"]["number"] == 2 for it in nodes),
    )
    trial.stop(lapsed.name)
    serves(trial, founder, first)
    serves(trial, first, founder)

    second.start("--peer", first.address)
    names = [f"Sökande{number:03}" for number in range(100)]
    for name in names:
        start(trial, name, inviter=first)
        trial.stop(name)
        shutil.rmtree(name)
    govern(first, "admit", *names)
    trial.wait_for(
        "all motions",
        lambda: sum(it["progress"] == "open" for it in govern(second)["motions"]) == 100,
    )
    govern(second, "admit", *names)
    trial.wait_for("a hundred admissions reach the old node", lambda: len(members(founder)) == 103)

    support(trial, second, govern(first, "amend", "--seat", first.name))
    trial.wait_for("it follows a new charter", lambda: govern(founder)["charter"]["number"] == 3)
    assert not first.dela("doctor").matches("release 0.2.0"), "nobody needs an upgrade yet"
    recover_seat(trial, first, founder)
    trial.wait_for(
        "doctor names the old node", lambda: first.dela("doctor").matches("release 0.2.0")
    )
    peers = [it.dela("peers", "--json").json() for it in nodes]
    assert not any(peer["strikes"] for it in peers for peer in it["peers"]), "no strike"

    before = members(founder)
    founder.command[0] = first.command[0]
    founder.start("--peer", first.address)
    trial.wait_for(
        "the upgraded node catches up", lambda: govern(founder)["charter"]["number"] == 4
    )
    assert members(founder) == before == members(first), "no membership has ended or revived"
