"""The checks of scripts/try-oidc."""

import html
import itertools
import json
import re
import signal
import sys
import time
from dataclasses import dataclass
from http.client import HTTPResponse
from pathlib import Path
from urllib.parse import urlencode, urljoin
from urllib.request import HTTPCookieProcessor, HTTPErrorProcessor, Request, build_opener

from trial import SCRIPTS, TIMEOUT_SECONDS, Aborted, Node, Trial, free_port, main, require

# It has the characters that Basic authentication must escape.
SECRET = "fictional~secret+with:odd/characters=%"

CALLBACK = "/share/sign-in/callback"

# Each role with a page that needs it.
ROLE_PAGES = {"read": "/share/sources", "publish": "/share/dataset", "govern": "/share/access"}

# Accounts of the provider that must be refused, with the reason.
REFUSED = {
    "outsider": "Ulf Utanför (sso:outsider) has no role",
    "overage": "group overage",
    "nonce": "nonce is wrong",
    "no-nonce": "nonce is wrong",
    "issuer": "issuer is wrong: expected",
    "audience": "audience is wrong: must contain",
    "party": "not its authorised party",
    "no-party": "not its authorised party",
    "expired": "ID token has expired",
    "early": "not valid yet",
    "signature": "signature is not accepted: Crypto error",
    "unsigned": "signature is not accepted: No signature",
    "symmetric": "signature is not accepted: Disallowed signature algorithm",
    "other-subject": "describes another subject",
}


@dataclass
class Page:
    url: str
    status: int
    location: str
    text: str

    def __str__(self) -> str:
        content = re.sub(r"(?s).*<main|</main.*", "", self.text)
        return f"{self.status} {self.location} {re.sub('<[^>]*>', ' ', content)[:600]}"

    def hidden_fields(self) -> dict[str, str]:
        return dict(re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', self.text))


class AnyStatus(HTTPErrorProcessor):
    """Returns redirects and errors like any other response."""

    def http_response(self, request: Request, response: HTTPResponse) -> HTTPResponse:
        return response


class Browser:
    """Keeps cookies. Each is reported as another client, with a rate limit of its own."""

    numbers = itertools.count(1)

    def __init__(self, node: Node) -> None:
        self.site = f"http://127.0.0.1:{node.port}"
        self.opener = build_opener(HTTPCookieProcessor(), AnyStatus())
        client = f"192.0.2.{next(self.numbers)}"
        self.opener.addheaders = [("X-Forwarded-For", client), ("Accept-Language", "en")]

    def open(self, url: str, form: dict[str, str] | None = None) -> Page:
        url = urljoin(self.site, url)
        body = None if form is None else urlencode(form).encode()
        with self.opener.open(url, body, TIMEOUT_SECONDS) as response:
            location = response.headers.get("Location")
            text = html.unescape(response.read().decode())
            return Page(url, response.status, urljoin(url, location) if location else "", text)

    def authenticate(self, account: str) -> str:
        """Signs in at the provider, and returns the URL of its response without opening it."""
        page = self.open("/share/sign-in/oidc?to=/share/sources")
        for _ in range(10):
            if page.location.startswith(self.site + CALLBACK):
                return page.location
            if page.location:
                page = self.open(page.location)
            elif 'name="account"' in page.text:
                page = self.open(page.url, {"account": account})
            elif "state" in page.hidden_fields():
                page = self.open(CALLBACK, page.hidden_fields())
        raise Aborted(f"the provider did not send {account} back: {page}")

    def sign_in(self, account: str) -> Page:
        return self.open(self.authenticate(account))

    def role(self) -> str | None:
        roles = [role for role, path in ROLE_PAGES.items() if self.open(path).status == 200]
        return roles[-1] if roles else None


def configure(node: Node, port: int, client: str) -> None:
    node.configure(
        f'public_url = "http://127.0.0.1:{node.port}"\nproxies = ["127.0.0.1/32"]\n'
        f'[oidc]\nissuer = "http://localhost:{port}"\n{client}\nread_groups = ["staff"]\n'
        'publish_groups = ["open-data"]\ngovern_groups = ["it"]\n'
    )


def accepts(trial: Trial, node: Node, what: str, account: str, role: str) -> Browser:
    browser = Browser(node)
    page = browser.sign_in(account)
    continues = "url=/share/sources?lang=en" in page.text
    trial.check(f"{what} gives the role {role}", continues and browser.role() == role, page)
    return browser


def refuses(trial: Trial, what: str, browser: Browser, url: str, reason: str) -> None:
    page = browser.open(url)
    is_refused = page.status == 403 and reason in page.text and browser.role() is None
    trial.check(f"{what} is refused: {reason}", is_refused, page)


def check_roles(trial: Trial, node: Node) -> None:
    reader = accepts(trial, node, "one group as a string", "reader", "read")
    accepts(trial, node, "a list of groups", "publisher", "publish")
    governor = accepts(trial, node, "the highest of three groups", "governor", "govern")
    accepts(trial, node, "an unaltered token, signed again,", "unaltered", "publish")
    accepts(trial, node, "a token with claims of unusual types", "unusual", "publish")
    accepts(trial, node, "a token for two audiences, with azp,", "own-party", "publish")
    accepts(trial, node, "a group at the userinfo endpoint", "userinfo", "publish")
    accepts(trial, node, "a token signed with a new key", "rotated", "publish")
    trial.check("a session does not open the API", governor.open("/api/v1/tokens").status == 401)

    for browser in (reader, governor):
        secret = browser.open("/share").hidden_fields()["secret"]
        browser.open("/share/access", {"secret": secret, "name": "import", "role": "read"})
    page = governor.open("/share/access")
    for sentence in (
        "Åsa Öberg (work account) signed in.",
        "Rut Läsare (work account) tried to create a token, but was refused.",
        "operator (work account) created the token “import” with the role read.",
        "Created by operator (work account)",
    ):
        trial.check(f"the access page says: {sentence}", sentence in page.text, page)
    lines = require(node.dela("audit-log", "--json")).stdout.splitlines()
    names = {json.loads(line)["who"] for line in lines}
    expected = {"Åsa Öberg (sso:publisher)", "Åsa Öberg (sso:userinfo)", "operator (sso:governor)"}
    is_named = expected <= names and "operator" not in names
    trial.check("the audit log has names and subjects", is_named, names)

    ended = require(node.dela("session", "end", "sso:governor", "--yes"))
    is_ended = ended.matches("Revoked the token for import") and governor.role() is None
    trial.check("one command ends a person's session and token", is_ended, ended)
    trial.check("other people stay signed in", reader.role() == "read")


def check_refusals(trial: Trial, node: Node) -> None:
    for account, reason in REFUSED.items():
        browser = Browser(node)
        refuses(trial, f"the account {account}", browser, browser.authenticate(account), reason)
    log = require(node.dela("audit-log", "--by", "Ulf Utanför", "--sentences"))
    trial.check("a person without a role is logged", log.matches("sign in, but was refused"), log)

    for what, pattern, replacement, reason in (
        ("a wrong state", "state=", "state=0", "state is unknown"),
        ("a missing state", "state=", "other=", "state is unknown"),
        ("a wrong code", "code=", "code=0", "invalid_grant"),
        ("a wrong iss parameter", "iss=http", "iss=https", "`iss` parameter is https"),
        ("a missing iss parameter", "iss=", "other=", "`iss` parameter is missing"),
    ):
        browser = Browser(node)
        url = browser.authenticate("publisher").replace(pattern, replacement)
        refuses(trial, what, browser, url, reason)
    browser = Browser(node)
    refuses(trial, "a cancelled sign-in", browser, browser.authenticate(""), "access_denied")

    owner, other = Browser(node), Browser(node)
    url = owner.authenticate("publisher")
    other.authenticate("reader")
    refuses(trial, "another browser's response", other, url, "state is unknown")
    trial.check("its own browser can still use it", owner.open(url).status == 200)
    owner.open("/share/sign-out", {"secret": owner.open("/share").hidden_fields()["secret"]})
    refuses(trial, "a replayed response", owner, url, "state has already been used")


def check_outage(trial: Trial, node: Node) -> None:
    browser = Browser(node)
    url = browser.authenticate("nested")
    trial.stop("provider")
    page = browser.open(url)
    trial.check("a sign-in that the outage interrupts says so", page.status == 503, page)

    node.start()
    browser = Browser(node)
    trial.check("the node starts and serves its pages", browser.open("/").status == 200)
    page = browser.open("/share")
    trial.check("the sign-in page reports the outage", "not working right now" in page.text, page)
    trial.succeeds("a token works in the API", node.dela("token", "list"))
    browser.open("/share/sign-in", {"token": (node.data / "token").read_text()})
    trial.check("a token works on the page", browser.role() == "govern")

    browser = Browser(node)
    link = browser.open(require(node.delad("sign-in-link")).stdout.strip())
    browser.open("/share/sign-in/link", {"code": link.hidden_fields()["code"]})
    trial.check("a one-time link works", browser.role() == "govern", link)


def check_hanging_provider(trial: Trial, node: Node) -> None:
    provider = trial.processes["provider"]
    provider.send_signal(signal.SIGSTOP)
    started = time.monotonic()
    page = Browser(node).open("/share")
    seconds = time.monotonic() - started
    provider.send_signal(signal.SIGCONT)
    is_reported = "not working right now" in page.text and seconds < 4
    trial.check("a provider that hangs is reported promptly", is_reported, f"{seconds} s: {page}")
    trial.eventually(
        "its recovery is noticed", lambda: "not working" not in Browser(node).open("/share").text
    )


def checks(trial: Trial) -> None:
    node, port = Node(trial, "Provby"), free_port()
    script, callback = SCRIPTS / "try_oidc_provider.mjs", Browser(node).site + CALLBACK
    trial.start("provider", "node", script, sys.argv[2], str(port), callback, SECRET)
    (node.data / "secret").touch(mode=0o600)
    (node.data / "secret").write_text(f"{SECRET}\r\n")
    configure(node, port, 'client_id = "dela"\nclient_secret_file = "secret"')
    node.start("--log", "info,dela_core=debug,dela_http=debug")
    trial.wait_for("the provider", lambda: "ready" in Path("provider.log").read_text())
    check_roles(trial, node)
    check_refusals(trial, node)
    shown = require(node.delad("config")).stdout + Path("Provby.log").read_text()
    has_secret = re.search("fictional~secret|eyJ|code=", shown)
    trial.check("settings and log show no secret, token or code", not has_secret, has_secret)

    public = 'client_id = "public"\ngroups_claim = "realm_access.roles"\nform_post = true'
    configure(node, port, public)
    node.start()
    check_hanging_provider(trial, node)
    accepts(trial, node, "a public client with form_post and a nested claim", "nested", "publish")
    check_outage(trial, node)


if __name__ == "__main__":
    main(checks)
