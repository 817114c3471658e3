"""E-mail about problems, sent to aiosmtpd."""

import email.policy
import logging
import ssl
from pathlib import Path
from typing import Any

import pytest
from aiosmtpd.controller import Controller
from mocks import serve
from publisher import LOOPBACK, ROWS, SECRET, Job, Publisher, as_csv
from trial import free_port, require, require_failure, run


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
        self.server = Controller(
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


@pytest.fixture
def box(trial):
    box = Mailbox()
    yield box
    box.server.stop()


@pytest.fixture
def settings(box):
    return f"""{LOOPBACK}[mail]
        host = "127.0.0.1"
        port = {box.server.port}
        user = "dela"
        password_file = "../secret"
        from = "dela@provby.example"
        to = [{{ address = "sv@provby.example" }}, {{ address = "en@provby.example", language = "en" }}]
        delay_seconds = 0
    """


def test_mail_is_sent_only_to_a_server_with_a_trusted_certificate(trial, box, settings):
    node = Publisher(trial, "mail", settings)
    require_failure(node.dela("doctor", "--test-mail"), "certificate")
    assert len(node.problems("mail")) == 1
    node.configure(f'{settings}[outbound]\nca_file = "{Path.cwd()}/ca.pem"')
    node.start()
    require(node.dela("doctor", "--test-mail"))
    assert box.count("en@", "E-mail works") == 1, box.texts
    node.check_secrecy()


def test_a_failure_and_its_end_are_mailed_once_in_each_language(trial, box, settings):
    node = Publisher(trial, "mail", f'{settings}[outbound]\nca_file = "{Path.cwd()}/ca.pem"')
    status = 404
    job = Job(node, serve(lambda *_: (status, as_csv(ROWS[:9]).encode())))
    trial.wait_for(
        "a failure is mailed with a link", lambda: box.count("en@", "by its job", "/share/jobs")
    )
    trial.wait_for("the Swedish message", lambda: box.count("sv@", "av sin schemalagda"))
    trial.wait_for(
        "the record of both",
        lambda: (node.data / "mailed").read_bytes().count(job.id.encode()) == 2,
    )
    node.start()
    job.run()
    status = 200
    require(job.run())
    trial.wait_for("its end is mailed", lambda: box.count("en@", "Resolved", "by its job"))
    assert box.count("en@", "by its job") == 2, box.texts
    node.check_secrecy()
