"""Options and shared fixtures. CONTRIBUTING.md lists the scripts that run these tests."""

import signal
from pathlib import Path

import pytest

pytest.register_assert_rewrite("trial", "publisher")

from trial import CORPUS, TARGET, open_trial, sample_federation


def pytest_addoption(parser):
    add = parser.getgroup("dela").addoption
    add("--binaries", help="the folder with dela, delad and dela-testnet (default: target/debug)")
    add("--binaries-0-2-0", help="the folder with delad of release 0.2.0")
    add("--demo-without-sql", help="a dela-demo that was built with --no-default-features")
    add("--full", action="store_true", help="also run the LDES client and the benchmarks")
    add("--no-skips", action="store_true", help="exit with status 2 if a test is skipped")
    add("--seed", type=int, default=1, help="the seed of the random table queries")
    add("--cases", type=int, default=400, help="the number of random table queries")


def pytest_configure():
    if CORPUS and not CORPUS.is_dir():
        raise pytest.UsageError(f"DELA_CORPUS is not a folder: {CORPUS}")
    # The fixtures then stop their servers, as they do after Ctrl-C.
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)


def pytest_report_header(config):
    return f"seed: {config.getoption('seed')}"


def pytest_collection_modifyitems(items):
    items.sort(key=lambda item: item.get_closest_marker("changes_federation") is not None)


def pytest_sessionfinish(session, exitstatus):
    results = session.config.pluginmanager.get_plugin("terminalreporter").stats
    if exitstatus == 0 and session.config.getoption("no_skips") and "skipped" in results:
        session.exitstatus = 2


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    """Adds the end of each log in the trial's folder to a failure."""
    report = yield
    if report.failed:
        for log in sorted(Path().glob("*.log")):
            lines = log.read_text(errors="replace").splitlines()
            report.sections.append((log.name, "\n".join(lines[-20:])))
    return report


@pytest.fixture(scope="session")
def binaries(pytestconfig):
    named = pytestconfig.getoption("binaries") or TARGET / "debug"
    folder = pytestconfig.invocation_params.dir / named
    for program in (folder / "dela", folder / "delad"):
        assert program.is_file(), f"{program} is missing; run cargo build, or name another folder"
    return folder


@pytest.fixture
def trial(binaries):
    with open_trial(binaries) as trial:
        yield trial


@pytest.fixture(scope="module")
def module_trial(binaries):
    """A trial for the servers that a module's tests share."""
    with open_trial(binaries) as trial:
        yield trial


@pytest.fixture(scope="session")
def federation(binaries):
    """The URLs of three nodes with the sample catalogues. They are slow to start, and shared."""
    with open_trial(binaries) as trial, sample_federation(trial) as urls:
        yield urls


@pytest.fixture(scope="session")
def node_url(federation):
    """The second node, which must get the first agency's records and files from its peer."""
    return federation[1]


@pytest.fixture(scope="session")
def corpus():
    return CORPUS or pytest.skip("set DELA_CORPUS to a folder of real catalogues")
