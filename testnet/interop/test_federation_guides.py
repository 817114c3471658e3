"""Follows the guides that need two nodes: federations, campaigns and the recovery of keys."""

import json
import re
from pathlib import Path

import pytest
from guides import Server, read_block, read_guide
from trial import require


class Agencies:
    """Havsvik and Tallmark, each with a node. Tallmark has published one dataset."""

    def __init__(self, trial):
        self.havsvik = Server(trial)
        self.tallmark = Server(trial, agency="Tallmarks kommun")
        self.dataset = self.tallmark.publish("Club grants")
        self.tallmark.words["INVITATION"] = lambda: find(
            self.havsvik, "dela federation invite", r"dela:\S+"
        )

    def follow(self, *sections):
        """Runs each command at the node that its comment names."""
        for step in (step for steps in sections for step in steps):
            name = step.command.rpartition("# at ")[2]
            {"Havsvik": self.havsvik, "Tallmark": self.tallmark}[name].follow([step])


def find(server, command, pattern):
    """Waits until a command that only reads prints the pattern, and returns the match."""
    found = []

    def is_printed():
        found.extend(re.findall(pattern, server.type(command).stdout))
        return found

    server.trial.wait_for(f"{pattern} from {command} at {server.name}", is_printed)
    return found[0]


@pytest.fixture
def members(trial):
    """Havsvik has founded a federation and admitted Tallmark."""
    agencies = Agencies(trial)
    found, join, _ = read_guide("found-a-federation").values()
    admit = read_guide("govern-a-federation")["Admit a member"]

    agencies.follow(found, join[:-1])
    find(agencies.havsvik, "dela federation", "Tallmarks kommun")
    agencies.follow(admit)
    find(agencies.tallmark, "dela federation", "is a member")
    agencies.follow(join[-1:])
    trial.wait_for("the replicated dataset", lambda: agencies.havsvik.has_rows(agencies.dataset))
    return agencies


def test_suspending_sharing_the_council_and_leaving(members):
    _, suspend, amend, _, leave = read_guide("govern-a-federation").values()
    members.follow(suspend, amend[:1])
    members.tallmark.words["034af40a"] = find(
        members.tallmark, "dela federation motions", r"(\w{8}) +amend .* waiting"
    )
    members.follow(amend[1:])
    find(members.havsvik, "dela federation", "2 of 2 votes to admit")

    members.follow(leave)
    find(members.havsvik, "dela federation", "Tallmarks kommun +left")
    members.havsvik.trial.wait_for(
        "the deletion", lambda: not members.havsvik.has_rows(members.dataset)
    )
    assert members.tallmark.has_rows(members.dataset)


def test_running_a_campaign(members):
    announce, take_part, follow, reach, report = read_guide("run-a-campaign").values()
    havsvik, tallmark = members.havsvik, members.tallmark
    fields = [{"name": "Association"}, {"name": "Activity"}, {"name": "Amount", "type": "number"}]
    Path("schema.json").write_text(json.dumps({"fields": fields}))
    iri = "https://spec.example/grants/1.0"
    require(havsvik.type(f"dela spec add schema.json --title 'Club grants' --iri {iri}"))
    # The deadline must be in the future.
    havsvik.words["2030-03"] = "2099-03"

    find(havsvik, "dela spec list", "Club grants")
    members.follow(announce)
    havsvik.words["813ea0c8"] = find(havsvik, "dela campaign list", r"(\w{8}) .*Everybody")
    tallmark.words["DATASET_ID"] = members.dataset
    find(tallmark, "dela suggestions", "Campaign")
    members.follow(take_part)
    find(havsvik, "dela campaign show 813ea0c8", r"Tallmarks kommun +\d")
    members.follow(follow, reach, report)
    find(tallmark, "dela suggestions", "Spring meeting")
    assert "Members that share data,1,2" in Path("report.csv").read_text()


def test_handing_datasets_over(members):
    take, give, revoke = read_guide("govern-a-federation")["Hand datasets over"]
    havsvik = members.havsvik

    members.follow([take])
    find(members.tallmark, "dela handover give --to Havsviks --all --dry-run", r"1 +ok")
    members.follow([give])
    old_page = f"curl -si {havsvik.url}/dataset/{members.dataset}"
    successor = find(havsvik, old_page, r"location: \S*/dataset/(\w+)")

    members.follow([revoke])
    assert havsvik.type(old_page).matches(f"location: .*{successor}")
    assert havsvik.has_rows(successor)


def test_founding_jointly(trial):
    agencies = Agencies(trial)
    *prepare, read, sign = read_guide("found-a-federation")["Found a federation jointly"]

    agencies.follow(prepare)
    find(agencies.tallmark, "dela federation", "Havsviks kommun")
    agencies.follow([read, sign])
    find(agencies.havsvik, "dela federation", "2 of 2 votes to admit")
    trial.wait_for("the replicated dataset", lambda: agencies.havsvik.has_rows(agencies.dataset))


def test_protecting_and_recovering_keys(members):
    (create_key, set_keys), encrypt, rotate, recover, _ = read_guide("manage-keys").values()
    havsvik, tallmark = members.havsvik, members.tallmark
    havsvik.words["https://data.tallmark.example"] = tallmark.url
    # There is no terminal at which a holder could confirm.
    havsvik.words["recovery sign"] = "recovery sign --yes"

    for number in (1, 2, 3):
        output = havsvik.type(create_key.command.replace("holder-1", f"holder-{number}"))
        assert create_key.is_matched_by(output)
        havsvik.words[f"KEY_{number}"] = output.stdout.strip()
    havsvik.follow([set_keys])
    havsvik.configure(read_block("manage-keys", "toml"))
    havsvik.follow(encrypt, rotate)
    key_file = havsvik.root / "var/lib/dela/agency.key"
    assert "ENCRYPTED PRIVATE KEY" in key_file.read_text()

    # Tallmark must have the latest key statement, which comes with the next record.
    before = havsvik.publish("Before")
    havsvik.trial.wait_for("the rotated key", lambda: tallmark.has_rows(before))
    havsvik.stop()
    key_file.unlink()
    key_file.with_name("agency-next.key").unlink()

    havsvik.follow(recover)
    find(havsvik, "dela status", "is ready")
    after = havsvik.publish("After")
    havsvik.trial.wait_for("the recovered key", lambda: tallmark.has_rows(after))
    assert tallmark.has_rows(before)


def test_an_administrator_leaves(trial):
    server = Server(trial)
    token_file = server.root / "var/lib/dela/token"
    tokens = [token_file.read_text().strip()]
    for name in ("astrid", "nightly"):
        output = require(server.type(f"dela -q token add {name} --role govern"))
        tokens.append(output.stdout.strip())

    def is_accepted(token):
        return server.type(f"DELA_TOKEN={token} dela token list").code == 0

    assert all(map(is_accepted, tokens))
    server.follow(read_guide("manage-keys")["When an administrator leaves"])
    assert not any(map(is_accepted, tokens))
    assert is_accepted(token_file.read_text().strip())
