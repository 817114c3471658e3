"""Checks jobs with real nodes; try-jobs runs it. This file has folders, commands and e-mail."""

import ctypes
import email.policy
import json
import logging
import ssl
import sys
from importlib import import_module
from pathlib import Path
from signal import SIGKILL
from typing import Any

from trial import Trial, free_port, main, require, run
from try_jobs_exports import coordinates, national
from try_jobs_mocks import apis, failures, serve
from try_jobs_node import LOOPBACK, ROWS, SECRET, Job, Publisher, as_csv
from try_jobs_servers import database, pygeoapi, scale


def folders(trial: Trial) -> None:
    (root := Path("export").resolve()).mkdir()
    (root / "bad-1.csv").write_text(as_csv(ROWS[:9]))
    (root / "bad-2.csv").write_text(as_csv(ROWS))
    settings = f'[jobs]\nsettle_seconds = 2\nfolders = {{ ut = "{root}", allt = "{root.parent}" }}'
    node = Publisher(trial, "folders", settings)
    job = Job(node, "folder:ut/BAD-*.csv")
    job.check_whole("the newest file in a folder")
    trial.start("writer", "sh", "-c", "while sleep 0.05; do echo 1,a,1,1; done >export/bad-3.csv")
    trial.wait_for("the writer", (root / "bad-3.csv").exists)
    job.check_failure("a file that is being written", "still being written")
    Path("outside.csv").write_text(as_csv(ROWS[:9]))
    (root / "link.csv").symlink_to("../outside.csv")
    (root / "up").symlink_to("..")
    for pattern in ["ut/../outside.csv", "ut/link.csv", "ut/up/*.csv", "allt/folders/agency.key"]:
        node.refuses(f"folder:{pattern}", "leads out")
    for source in [f"file://{node.data}/agency.key", "command:cat"]:
        node.refuses(source, "the operator has defined")
    node.refuses(serve(lambda *_: (200, ROWS[:9])), "may not read")


def commands(trial: Trial) -> None:
    (table := Path("remote.csv").resolve()).write_text(as_csv(ROWS))
    fetch = f"echo get {table} a | sftp -b - -D /usr/lib/openssh/sftp-server >&2 && cat a"
    scripts = {
        "sftp": fetch,
        "halfway": f"head -n 20000 {table}; echo $PASSWORD >&2; exit 3",
        "key": f"cat {table.parent}/commands/agency.key",
        "password": f"cat {table.parent}/secret",
    }
    settings = "".join(
        f"[jobs.commands.{name}]\nrun = {json.dumps(['sh', '-c', script])}\n"
        'secret_files = { PASSWORD = "../secret" }\n'
        for name, script in scripts.items()
    )
    node = Publisher(trial, "commands", settings)
    landlock_create_ruleset = 444
    if ctypes.CDLL(None).syscall(landlock_create_ruleset, 0, 0, 1) < 0:
        node.refuses("command:sftp", "could not be started")
        print("SKIP commands (the kernel lacks Landlock)")
        return
    job = Job(node, "command:sftp")
    job.check_whole("sftp")
    require(node.dela("job", "set", job.id, "--from", "command:halfway"))
    job.check_failure("a command that fails halfway", "status: 3")
    for name, error in [("key", "denied"), ("password", "denied"), ("halfway", SECRET)]:
        node.refuses(f"command:{name}", "failed")
        trial.check(
            "the operator gets its errors",
            error in (node.data / "command-errors" / name).read_text(),
        )
    node.check_secrecy()


def lifecycle(trial: Trial) -> None:
    node, rows = Publisher(trial, "lifecycle"), ROWS[:20]
    job = Job(node, serve(lambda *_: (200, as_csv(rows).encode())) + f"/bad.csv?api_key={SECRET}")
    trial.stop(node.name, SIGKILL)
    node.start()
    rows = ROWS[:21]
    trial.check("a job survives a crash", job.run().code == 0 and len(job.editions()) == 2)
    rows = [row | {"plats": "19121212-1212"} for row in rows]
    job.check_failure("identity numbers", "held")
    rows = ROWS[:21]
    trial.check(
        "a corrected source ends the hold", job.run().code == 0 and not node.problems("edition")
    )

    reader = require(node.dela("token", "add", "reader", "--role", "read")).stdout.strip()
    trial.succeeds("a reader lists jobs", node.dela("job", "list", "--token", reader))
    trial.fails("but runs none", "role", node.dela("job", "run", job.id, "--token", reader))
    trial.check("a visitor sees none", node.request("/api/v1/jobs").status == 401)

    require(node.dela("put", "--remove", "a.csv", "--dataset", job.dataset))
    trial.check("a removal stops the job", job.run().matches("--resume") and not job.editions())
    require(node.delad("backup", "backup.tar"))
    trial.stop(node.name)
    node.data.rename("lost")
    require(node.delad("restore", "backup.tar"))
    node.configure(LOOPBACK)
    node.start()
    node.token = (node.data / "token").read_text().strip()
    trial.check("also after a restore", job.state() == "removed")
    require(node.dela("job", "set", job.id, "--resume"))
    trial.succeeds("until a person resumes it", job.run())
    require(node.dela("withdraw", job.dataset, "--reason", "Prov"))
    trial.fails("a withdrawn dataset gets no edition", "withdrawn", job.run())
    node.check_secrecy()


class Mailbox:
    """An SMTP server that requires STARTTLS and a login."""

    def __init__(self) -> None:
        self.texts: list[str] = []
        new = "openssl req -x509 -days 2 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256"
        require(run(*f"{new} -subj /CN=Prov -keyout ca.key -out ca.pem".split()))
        new += " -subj /CN=smtp -CA ca.pem -CAkey ca.key -keyout smtp.key -out smtp.pem"
        require(
            run(
                *f"{new} -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE".split()
            )
        )
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain("smtp.pem", "smtp.key")
        logging.getLogger("mail.log").disabled = True
        self.server = import_module("aiosmtpd.controller").Controller(
            self,
            "127.0.0.1",
            free_port(),
            tls_context=tls,
            require_starttls=True,
            auth_required=True,
            auth_callback=lambda _, user, password: (user, password) == (b"dela", SECRET.encode()),
            ready_timeout=60,
        )
        self.server.start()

    async def handle_DATA(self, _server: Any, _session: Any, envelope: Any) -> str:
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        self.texts.append(f"{message['To']}\n{message.get_content()}")
        return "250 OK"

    def count(self, *parts: str) -> int:
        return sum(all(part in text for part in parts) for text in self.texts)


def mail(trial: Trial) -> None:
    box, status = Mailbox(), 404
    settings = f"""{LOOPBACK}[mail]
        host = "127.0.0.1"
        port = {box.server.port}
        user = "dela"
        password_file = "../secret"
        from = "dela@provby.example"
        to = [{{ address = "sv@provby.example" }}, {{ address = "en@provby.example", language = "en" }}]
        delay_seconds = 0
    """
    node = Publisher(trial, "mail", settings)
    trial.fails(
        "an unknown certificate is refused", "certificate", node.dela("doctor", "--test-mail")
    )
    trial.check("which is a problem", len(node.problems("mail")) == 1)
    node.configure(f'{settings}[outbound]\nca_file = "{Path.cwd()}/ca.pem"')
    node.start()
    require(node.dela("doctor", "--test-mail"))
    trial.check("the test message arrives", box.count("en@", "E-mail works") == 1, box.texts)
    job = Job(node, serve(lambda *_: (status, as_csv(ROWS[:9]).encode())))
    trial.eventually(
        "a failure is mailed with a link", lambda: box.count("en@", "by its job", "/share/jobs")
    )
    trial.eventually("in each language", lambda: box.count("sv@", "av sitt jobb"))
    trial.wait_for(
        "the record of both",
        lambda: (node.data / "mailed").read_bytes().count(job.id.encode()) == 2,
    )
    node.start()
    job.run()
    status = 200
    require(job.run())
    trial.eventually("and so is its end", lambda: box.count("en@", "Resolved", "by its job"))
    trial.check("each once, despite a restart", box.count("en@", "by its job") == 2, box.texts)
    node.check_secrecy()


def checks(trial: Trial) -> None:
    parts = [
        apis,
        failures,
        database,
        pygeoapi,
        folders,
        commands,
        lifecycle,
        mail,
        coordinates,
        national,
    ]
    named = {part.__name__: part for part in [*parts, scale]}
    for part in [named[name] for name in sys.argv[2:]] or parts:
        part(trial)
        for name in reversed(list(trial.processes)):
            trial.stop(name)


if __name__ == "__main__":
    main(checks)
