"""Paged APIs that fail at their seventh page."""

from datetime import datetime

import pytest
from mocks import PATHS, Portal
from publisher import ROWS, Job, Publisher
from trial import require

every_api = pytest.mark.parametrize("api", PATHS)


@pytest.fixture(scope="module")
def node(module_trial):
    return Publisher(module_trial, "failures")


@pytest.fixture
def portal():
    portal = Portal()
    portal.rows = ROWS[:95]
    portal.limit = 10
    return portal


@pytest.fixture
def job(node, portal, api):
    job = Job(node, portal.url + PATHS[api])
    yield job
    require(node.dela("job", "remove", job.id))


@every_api
@pytest.mark.parametrize(
    ("reply", "pattern"),
    [
        pytest.param((500, b""), "500", id="status 500"),
        pytest.param((200, {"error": {"message": "Timeout"}}), "Timeout", id="error with 200"),
        pytest.param((200, b"<html><p>Logga in</p></html>"), "not a page", id="login page"),
    ],
)
def test_a_bad_page_keeps_the_edition(job, portal, reply, pattern):
    portal.fault = lambda _: reply
    job.check_failure(pattern)


@every_api
def test_a_total_that_changes_keeps_the_edition(job, portal):
    def grow(body):
        portal.rows = ROWS[:96]
        return 200, body

    portal.fault = grow
    job.check_failure("from 95 to 96")


@pytest.mark.parametrize("api", ["OData"])
@pytest.mark.parametrize("pattern", ["earlier", "another host"])
def test_a_bad_link_keeps_the_edition(job, portal, pattern):
    target = portal if pattern == "earlier" else Portal()
    link = {"@odata.nextLink": f"{target.url}/odata/Bad?$skiptoken=20"}
    portal.fault = lambda body: (200, body | link)
    job.check_failure(pattern)


@every_api
def test_the_next_run_respects_retry_after(node, job, portal):
    portal.fault = lambda _: (429, b"")
    job.check_failure("429")
    state = node.api(f"jobs/{job.id}")
    end = datetime.fromisoformat(state["last_run"]["ended_at"])
    assert (datetime.fromisoformat(state["next_at"]) - end).total_seconds() >= 7200


@every_api
def test_repeated_failures_are_one_problem_until_a_run_succeeds(node, job, portal):
    portal.fault = lambda _: (500, b"")
    job.check_failure("500")
    portal.fault = lambda _: (429, b"")
    job.check_failure("429")
    portal.fault = None
    require(job.run())
    assert not node.problems("job")
    assert len(job.editions()) == 1, "an unchanged table makes no edition"
