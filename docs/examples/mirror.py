"""Keeps an SQLite copy of a Dela node's datasets and tables. Run it as often as you like.

Usage: python3 mirror.py NODE_URL DATABASE
"""

import json
import sqlite3
import sys
from http.client import HTTPException
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import urlopen

SCHEMA = """
PRAGMA secure_delete = ON;
CREATE TABLE IF NOT EXISTS position (after INTEGER);
CREATE TABLE IF NOT EXISTS pending (id TEXT PRIMARY KEY);
CREATE TABLE IF NOT EXISTS datasets (id TEXT PRIMARY KEY, json TEXT);
CREATE TABLE IF NOT EXISTS rows (dataset TEXT, file TEXT, edition TEXT, sheet INTEGER, json TEXT);
CREATE INDEX IF NOT EXISTS rows_by_dataset ON rows (dataset);
"""


class Mirror:
    def __init__(self, node: str, database: str) -> None:
        self.api = node.rstrip("/") + "/api/v1"
        self.db = sqlite3.connect(database)
        self.db.executescript(SCHEMA)

    def get(self, path: str, **query: object) -> Any:
        """Returns the response, or None if the node does not have the resource any more."""
        try:
            return urlopen(f"{self.api}/{path}?{urlencode(query)}", timeout=120)
        except HTTPError as error:
            if error.code in (404, 410):
                return None
            raise

    def get_json(self, path: str, **query: object) -> Any:
        response = self.get(path, **query)
        return response and json.load(response)

    def advance(self, ids: list[str], position: int) -> None:
        """Stores a position together with the datasets that have changed before it."""
        with self.db:
            self.db.executemany("INSERT OR IGNORE INTO pending VALUES (?)", zip(ids))
            self.db.execute("DELETE FROM position")
            self.db.execute("INSERT INTO position VALUES (?)", [position])

    def start_again(self) -> None:
        # The position comes first, so that every change during the listing has a later event.
        start = self.get_json("events/batch") or sys.exit(f"{self.api} has no events to follow")
        ids = [known for (known,) in self.db.execute("SELECT id FROM datasets")]
        after = ""
        while after is not None:
            page = self.get_json("datasets", kind="dataset", sort="id", limit=100, after=after)
            ids += [dataset["id"] for dataset in page["datasets"]]
            after = page.get("next")
        self.advance(ids, start["through"])

    def read_events(self) -> None:
        while True:
            position = self.db.execute("SELECT after FROM position").fetchone()
            batch = position and self.get_json("events/batch", after=position[0])
            if not batch:
                self.start_again()
                continue
            self.advance([event["id"] for event in batch["events"]], batch["through"])
            if not batch["more"]:
                return

    def copy(self, dataset_id: str) -> None:
        dataset = self.get_json(f"datasets/{dataset_id}")
        is_listed = dataset and dataset["kind"] == "dataset"
        files = dataset.get("files", []) if is_listed else []
        listed = [edition["file"] for file in files for edition in file["editions"]]
        # Removed editions go even if the new ones cannot be fetched, because they may be private.
        with self.db:
            removed = "dataset = ? AND edition NOT IN (SELECT value FROM json_each(?))"
            self.db.execute(f"DELETE FROM rows WHERE {removed}", [dataset_id, json.dumps(listed)])
            self.db.execute("DELETE FROM datasets WHERE id = ?", [dataset_id])
            if is_listed:
                values = [dataset_id, json.dumps(dataset)]
                self.db.execute("INSERT INTO datasets VALUES (?, ?)", values)
        with self.db:
            self.db.execute("DELETE FROM rows WHERE dataset = ?", [dataset_id])
            for file in files:
                self.copy_file(dataset_id, file["name"], file["editions"][0]["file"])
            self.db.execute("DELETE FROM pending WHERE id = ?", [dataset_id])

    def copy_file(self, dataset_id: str, name: str, edition: str) -> None:
        query = {"_file": name, "_edition": edition, "_format": "jsonl", "_typed": "true"}
        sheet = 0
        while lines := self.get(f"datasets/{dataset_id}/rows", _table=sheet, **query):
            rows = ((dataset_id, name, edition, sheet, line.decode().strip()) for line in lines)
            copied = self.db.executemany("INSERT INTO rows VALUES (?, ?, ?, ?, ?)", rows).rowcount
            if copied != int(lines.headers["X-Total-Count"]):
                raise HTTPException(f"the download of {name} broke off")
            sheet += 1

    def update(self) -> bool:
        """Returns whether the copy is complete. A dataset that fails stays pending."""
        self.read_events()
        pending = self.db.execute("SELECT id FROM pending").fetchall()
        failures = 0
        for (dataset_id,) in pending:
            try:
                self.copy(dataset_id)
            except (OSError, HTTPException) as error:
                print(f"{dataset_id}: {error}", file=sys.stderr)
                failures += 1
        print(f"{len(pending) - failures} updated, {failures} left for the next run")
        return failures == 0


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(0 if Mirror(sys.argv[1], sys.argv[2]).update() else 1)
