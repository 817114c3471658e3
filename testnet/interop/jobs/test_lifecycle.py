"""A job through crashes, held editions, removals and restores."""

from signal import SIGKILL

import pytest
from mocks import serve
from publisher import LOOPBACK, ROWS, SECRET, Job, Publisher, as_csv
from trial import require, require_failure


@pytest.fixture
def node(trial):
    node = Publisher(trial, "lifecycle")
    yield node
    node.check_secrecy()


@pytest.fixture
def rows():
    return ROWS[:20]


@pytest.fixture
def job(node, rows):
    url = serve(lambda *_: (200, as_csv(rows).encode()))
    return Job(node, f"{url}/bad.csv?api_key={SECRET}")


def test_a_job_survives_a_crash(trial, node, job, rows):
    trial.stop(node.name, SIGKILL)
    node.start()
    rows.append(ROWS[20])
    require(job.run())
    assert len(job.editions()) == 2


def test_identity_numbers_are_held_until_the_source_is_corrected(node, job, rows):
    rows[:] = [row | {"plats": "19121212-1212"} for row in rows]
    job.check_failure("held")
    rows[:] = ROWS[:20]
    require(job.run())
    assert not node.problems("edition")


def test_a_reader_lists_jobs_but_runs_none(node, job):
    reader = require(node.dela("token", "add", "reader", "--role", "read")).stdout.strip()
    require(node.dela("job", "list", "--token", reader))
    require_failure(node.dela("job", "run", job.id, "--token", reader), "role")
    assert node.request("/api/v1/jobs").status == 401, "a visitor sees none"


def test_a_removal_stops_the_job_until_a_person_resumes_it(trial, node, job):
    removed = require(node.dela("put", "--remove", "a.csv", "--dataset", job.dataset))
    assert removed.matches(f"dela job set {job.id} --resume")
    assert job.run().matches("--resume") and not job.editions(), "a removal stops the job"
    require(node.delad("backup", "backup.tar"))
    trial.stop(node.name)
    node.data.rename("lost")
    require(node.delad("restore", "backup.tar"))
    node.configure(LOOPBACK)
    node.start()
    node.token = (node.data / "token").read_text().strip()
    assert job.state() == "removed", "also after a restore"
    require(node.dela("job", "set", job.id, "--resume"))
    assert job.run().matches("held for review")
    require(job.node.dela("held", "accept", job.node.api("held")["editions"][0]["id"]))
    require(job.run())


def test_a_withdrawn_dataset_gets_no_edition(node, job):
    require(node.dela("withdraw", job.dataset, "--reason", "Prov"))
    require_failure(job.run(), "withdrawn")
