"""Processes, nodes and checks for try_csw.py, try_proxy.py and interop_queries.py."""

import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

SCRIPTS = Path(__file__).resolve().parent

# The limit for a command or a wait. A node looks for webhook notices only once a minute.
TIMEOUT_SECONDS = 120

# The caller's proxies, certificates and Dela settings must not affect a trial.
REMOVED_VARIABLES = re.compile(r"\w*_proxy|SSL_CERT_\w*|DELA_\w*", re.IGNORECASE)

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class Aborted(Exception):
    """A step failed that the remaining checks depend on."""


@dataclass
class Output:
    """The result of a command."""

    code: int
    stdout: str
    stderr: str

    def matches(self, pattern: str) -> bool:
        return re.search(pattern, self.stdout + self.stderr) is not None

    def json(self) -> Any:
        try:
            return json.loads(self.stdout)
        except ValueError:
            raise Aborted(f"expected JSON: {self}") from None


def run(*command: str | Path, **variables: str) -> Output:
    """Runs a command without a terminal, with additional environment variables."""
    done = subprocess.run(
        command,
        env=os.environ | variables,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        timeout=TIMEOUT_SECONDS,
        start_new_session=True,
        check=False,
    )
    return Output(done.returncode, done.stdout, done.stderr)


def require(output: Output) -> Output:
    """Aborts the trial unless the command succeeded."""
    if output.code != 0:
        raise Aborted(f"a set-up command failed: {output}")
    return output


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


class Trial:
    """Owns the background processes and counts the failed checks."""

    def __init__(self, binaries: Path) -> None:
        self.binaries = binaries
        self.failures = 0
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, name: str, *command: str | Path, **variables: str) -> subprocess.Popen[bytes]:
        """Starts a process in its own group. Its output is appended to NAME.log."""
        with open(f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(
                command,
                env=os.environ | variables,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        return self.processes[name]

    def stop(self, name: str, how: signal.Signals = signal.SIGTERM) -> None:
        """Ends a process and its children."""
        with suppress(ProcessLookupError):
            os.killpg(self.processes[name].pid, how)
        self.processes[name].wait(TIMEOUT_SECONDS)
        del self.processes[name]

    def wait_for(self, what: str, condition: Callable[[], object]) -> None:
        """Polls the condition. Aborts at the timeout, or if a background process has exited."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            for name, process in self.processes.items():
                if process.poll() is not None:
                    raise Aborted(f"{name} exited while waiting for {what}")
            if time.monotonic() > deadline:
                raise Aborted(f"timed out waiting for {what}")
            time.sleep(0.25)

    def check(self, what: str, passed: bool, details: object = "") -> None:
        print(f"PASS {what}" if passed else f"FAIL {what}\n     {details}", flush=True)
        self.failures += not passed

    def eventually(self, what: str, condition: Callable[[], object]) -> None:
        self.wait_for(f"the check '{what}'", condition)
        self.check(what, True)

    def succeeds(self, what: str, output: Output) -> None:
        self.check(what, output.code == 0, output)

    def fails(self, what: str, pattern: str, output: Output) -> None:
        self.check(what, output.code != 0 and output.matches(pattern), output)


class Node:
    """A node on loopback, with its data in the folder NAME."""

    def __init__(self, trial: Trial, name: str) -> None:
        self.trial = trial
        self.name = name
        self.data = Path(name).resolve()
        self.data.mkdir(mode=0o700)
        self.port = free_port()
        self.address = f"/ip4/127.0.0.1/tcp/{free_port()}"
        self.command = [str(trial.binaries / "delad"), "--data", str(self.data), "--agency", name]

    def configure(self, settings: str, host: str = "127.0.0.1") -> None:
        basics = f'http = "{host}:{self.port}"\nlisten = ["{self.address}"]\ndiscover = false\n'
        (self.data / "delad.toml").write_text(basics + settings)

    def start(self, *arguments: str) -> None:
        """Starts or restarts the node, and waits until it responds."""
        if self.name in self.trial.processes:
            self.trial.stop(self.name)
        self.trial.start(self.name, *self.command, *arguments)
        self.trial.wait_for(f"the node {self.name}", lambda: self.dela("status").code == 0)

    def delad(self, *arguments: str, **variables: str) -> Output:
        return run(*self.command, *arguments, **variables)

    def dela(self, *arguments: str, **variables: str) -> Output:
        defaults = {"DELA_NODE": f"http://127.0.0.1:{self.port}", "DELA_DATA": str(self.data)}
        return run(self.trial.binaries / "dela", *arguments, **(defaults | variables))


def interrupt(number: int, _frame: object) -> None:
    """Aborts the trial, and ignores further signals so that the clean-up finishes."""
    for other in STOP_SIGNALS:
        signal.signal(other, signal.SIG_IGN)
    raise Aborted(f"interrupted by {signal.Signals(number).name}")


def main(checks: Callable[[Trial], None], binaries: str | None = None) -> None:
    """Runs the checks in a temporary folder, cleans up, and exits with 1 if any failed."""
    trial = Trial(Path(binaries or sys.argv[1]).resolve())
    for binary in (trial.binaries / "dela", trial.binaries / "delad"):
        if not binary.is_file():
            sys.exit(f"error: {binary} is missing; run cargo build, or name another folder")
    for name in list(filter(REMOVED_VARIABLES.fullmatch, os.environ)):
        del os.environ[name]
    for number in STOP_SIGNALS:
        signal.signal(number, interrupt)

    with tempfile.TemporaryDirectory(prefix="dela-trial-") as folder:
        os.chdir(folder)
        os.environ["XDG_DATA_HOME"] = folder
        try:
            checks(trial)
        except (Aborted, subprocess.TimeoutExpired) as error:
            trial.check("the trial runs to its end", False, error)
        finally:
            for name in list(trial.processes):
                trial.stop(name, signal.SIGKILL)
        if trial.failures:
            print(run("tail", "-v", "-n", "10", *Path().glob("*.log")).stdout, file=sys.stderr)
            sys.exit(f"error: failed checks: {trial.failures}")
