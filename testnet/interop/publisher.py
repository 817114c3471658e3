"""The node and the table that the tests of jobs and SQL share."""

import csv
import io
import json
import uuid
from pathlib import Path
from typing import Any

from trial import (
    Node,
    Output,
    Trial,
    require,
    require_failure,
)

SECRET = "hemligt-4f7a1c"
LOOPBACK = 'link_networks = ["127.0.0.1"]\n'

NAMES = ["Å, ä och ö", 'Kaj "2"', "a;b", "<b> & co", "Två\nrader", "c:\\mapp", "Vik"]
ROWS: list[dict[str, Any]] = [
    {"nr": n, "plats": f"{NAMES[n % 7]} {n}", "kod": f"{n % 300:04}", "djup": n % 90 + 0.25}
    for n in range(1, 25_001)
]


def position(row: dict[str, Any]) -> list[float]:
    return [18 + row["nr"] % 16 / 64, 59 + row["nr"] % 31 / 64]


def feature(row: dict[str, Any]) -> dict[str, Any]:
    point = {"type": "Point", "coordinates": position(row)}
    return {"type": "Feature", "id": row["nr"], "properties": row, "geometry": point}


def as_csv(rows: list[dict[str, Any]]) -> str:
    writer = csv.DictWriter(text := io.StringIO(), rows[0])
    writer.writeheader()
    writer.writerows(rows)
    return text.getvalue()


class Publisher(Node):
    """A running node. It keeps the output of its commands, which must not contain the secret."""

    def __init__(self, trial: Trial, name: str, settings: str = LOOPBACK) -> None:
        super().__init__(trial, name)
        self.output = ""
        Path("secret").write_text(SECRET)
        Path("secret").chmod(0o600)
        self.configure(settings)
        self.start()
        self.token = (self.data / "token").read_text().strip()

    def dela(self, *arguments: str, **variables: str) -> Output:
        output = super().dela(*arguments, **variables)
        self.output += output.stdout + output.stderr
        return output

    def api(self, path: str, body: Any = None) -> Any:
        headers = {"Authorization": f"Bearer {self.token}", "Content_Type": "application/json"}
        return json.load(self.request(f"/api/v1/{path}", body and json.dumps(body), **headers))

    def dataset(self) -> str:
        text = [{"text": f"Prov {uuid.uuid4().hex[:8]}", "language": "sv"}]
        new = {"title": text, "description": text, "licence": "CC0-1.0"}
        return str(self.api("datasets", new)["id"])

    def problems(self, *kinds: str) -> list[Any]:
        return [it for it in self.api("problems")["problems"] if it["kind"] in kinds]

    def refuses(self, source: str, pattern: str, *more: str) -> None:
        """Checks that a job is refused, or that its run fails."""
        target = ["--dataset", self.dataset(), "--file", "a.csv"]
        output = self.dela("--json", "job", "add", *target, "--from", source, *more)
        if output.code == 0:
            job = output.json()["id"]
            output = self.dela("job", "run", job)
            require(self.dela("job", "remove", job))
        require_failure(output, pattern)

    def check_secrecy(self) -> None:
        self.dela("--json", "job", "list")
        self.dela("doctor")
        self.dela("audit-log")
        text = self.output + Path(f"{self.name}.log").read_text()
        assert SECRET not in text, f"{self.name}: no response or log has the secret"


class Job:
    """A job in a dataset of its own, after its first run."""

    def __init__(self, node: Publisher, source: str, *more: str, file: str = "a.csv") -> None:
        self.node, self.dataset = node, node.dataset()
        target = ["--dataset", self.dataset, "--file", file, "--from", source]
        self.id: str = require(node.dela("--json", "job", "add", *target, *more)).json()["id"]
        node.trial.wait_for("the first run", lambda: self.state() not in ("new", "running"))

    def state(self) -> Any:
        return self.node.api(f"jobs/{self.id}")["state"]

    def run(self) -> Output:
        return self.node.dela("job", "run", self.id)

    def editions(self) -> list[Any]:
        files = self.node.api(f"datasets/{self.dataset}/files")["files"]
        return [edition for file in files for edition in file["editions"]]

    def download(self, form: str) -> Any:
        return self.node.request(f"/api/v1/datasets/{self.dataset}/rows?_format={form}")

    def check_whole(self, has_points: bool = False) -> None:
        """Checks that the table API returns ROWS."""
        job = self.node.api(f"jobs/{self.id}")
        assert job["state"] == "published", job
        received = [
            [str(row.get(key)) for key in ROWS[0]]
            for row in map(json.loads, self.download("jsonl"))
        ]
        sent = [list(map(str, row.values())) for row in ROWS]
        wrong = [pair for pair in zip(received, sent) if pair[0] != pair[1]]
        assert wrong[:2] == []
        assert len(received) == len(sent)
        if has_points:
            features = json.load(self.download("geojson"))["features"]
            points = [[round(n, 6) for n in it["geometry"]["coordinates"]] for it in features]
            assert points == list(map(position, ROWS)), points[:2]

    def check_failure(self, pattern: str) -> None:
        """Checks that a run fails, keeps the published edition, and raises one problem."""
        before = self.editions()
        output = self.run()
        assert output.code == 1 and output.matches(pattern), str(output)
        assert before and self.editions() == before
        assert len(self.node.problems("job", "edition")) == 1
