"""Signs in in every way through the packaged nginx and Caddy configurations, over TLS.

scripts/try-oidc runs these tests. The clients connect from two loopback addresses, of which one is
the staff's network.
"""

import html
import json
import socket
import ssl
from dataclasses import dataclass
from http.client import HTTPSConnection
from http.cookiejar import CookieJar
from pathlib import Path
from urllib.parse import urljoin, urlsplit
from urllib.request import HTTPCookieProcessor, HTTPSHandler, Request, build_opener

import pytest
from test_oidc import CALLBACK, SECRET, AnyStatus, Browser, Page
from trial import HERE, ROOT, TIMEOUT_SECONDS, Node, free_port, require, run

HOST = "data.exempelby.example"
INSIDE = "127.0.1.1"
OUTSIDE = "127.0.2.1"
STAFF_NETWORKS = 'staff_networks = ["127.0.1.0/24"]\n'


def packaged(name: str, replacements: dict[str, str]) -> str:
    """Returns a packaged file with the ports and paths of a test."""
    text = (ROOT / "packaging" / name).read_text()
    for old, new in replacements.items():
        assert old in text, f"{name} has no {old}"
        text = text.replace(old, new)
    return text


def start_nginx(node: Node, port: int) -> None:
    server = packaged(
        "nginx.conf",
        {
            "listen 443": f"listen 127.0.0.1:{port}",
            ":4800": f":{node.port}",
            f"/etc/ssl/{HOST}.pem": "site.pem",
            f"/etc/ssl/private/{HOST}.key": "site.key",
        },
    )
    kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    folders = "".join(f"{kind}_temp_path {kind};" for kind in kinds)
    main = "daemon off; master_process off; pid nginx.pid; error_log stderr; events {}"
    Path("nginx.conf").write_text(f"{main}\nhttp {{ {folders}\n{server}}}")
    node.trial.start(
        "proxy", "/usr/sbin/nginx", "-e", "stderr", "-p", Path.cwd(), "-c", "nginx.conf"
    )


def start_caddy(node: Node, port: int) -> None:
    site = packaged(
        "Caddyfile",
        {
            f"{HOST} {{": f"{HOST}:{port} {{\nbind 127.0.0.1\ntls site.pem site.key",
            ":4800": f":{node.port}",
        },
    )
    # HTTP/3 would need the UDP port, which holds the test's reservation.
    options = "{\nadmin off\nauto_https off\nservers {\nprotocols h1 h2\n}\n}\n"
    Path("Caddyfile").write_text(options + site)
    node.trial.start("proxy", "caddy", "run", "--config", "Caddyfile")


@dataclass
class Site:
    """A node with single sign-on, behind a proxy."""

    node: Node
    port: int
    provider_port: int

    @property
    def url(self) -> str:
        return f"https://{HOST}:{self.port}"

    def start_node(self, settings: str) -> None:
        self.node.configure(
            f'{settings}public_url = "{self.url}"\nproxies = ["127.0.0.1"]\n'
            f'[oidc]\nissuer = "http://localhost:{self.provider_port}"\nclient_id = "dela"\n'
            'client_secret_file = "secret"\npublish_groups = ["open-data"]\n'
        )
        self.node.start()

    def token(self, name: str, *options: str) -> str:
        return require(self.node.dela("token", "add", name, *options)).stdout.strip()

    def link(self) -> str:
        return require(self.node.delad("sign-in-link")).stdout.strip()


class Visitor(Browser):
    """A browser that reaches the proxy from its own address."""

    def __init__(self, site: Site, address: str, cookies: CookieJar | None = None) -> None:
        self.site = site.url
        self.cookies = CookieJar() if cookies is None else cookies
        context = ssl.create_default_context(cafile="site.pem")

        class Connection(HTTPSConnection):
            def connect(self) -> None:
                plain = socket.create_connection(
                    ("127.0.0.1", site.port), TIMEOUT_SECONDS, (address, 0)
                )
                self.sock = context.wrap_socket(plain, server_hostname=HOST)

        class Handler(HTTPSHandler):
            def https_open(self, request):
                return self.do_open(Connection, request, context=context)

        statuses = AnyStatus()
        statuses.https_response = statuses.http_response
        self.opener = build_opener(Handler(), HTTPCookieProcessor(self.cookies), statuses)
        # Every visitor claims to be inside, which neither proxy may pass on.
        self.opener.addheaders = [("X-Forwarded-For", INSIDE), ("Accept-Language", "en")]

    def submit(self, path: str, form: dict[str, str]) -> Page:
        """Sends a form as a browser does, with its origin."""
        self.opener.addheaders.append(("Origin", self.site))
        page = self.open(path, form)
        self.opener.addheaders.pop()
        return page

    def call(self, path: str, token: str, csv: bytes | None = None) -> Page:
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "text/csv"}
        request = Request(urljoin(self.site, path), csv, headers)
        with self.opener.open(request) as response:
            text = html.unescape(response.read().decode())
            return Page(request.full_url, response.status, "", text)


@pytest.fixture(scope="module")
def backend(module_trial):
    """The node, the provider and the certificate, which both proxies use."""
    site = Site(Node(module_trial, "Exempelby"), free_port(), free_port())
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "site.key"]
    name = ["-subj", f"/CN={HOST}", "-addext", f"subjectAltName=DNS:{HOST}"]
    require(run("openssl", "req", "-x509", *key, *name, "-out", "site.pem"))

    provider = [HERE / "oidc_provider.mjs", ROOT / "target/tools/oidc-provider"]
    arguments = [str(site.provider_port), site.url + CALLBACK, SECRET]
    module_trial.start("provider", "node", *provider, *arguments)
    module_trial.wait_for("the provider", lambda: "ready" in Path("provider.log").read_text())

    (site.node.data / "secret").touch(mode=0o600)
    (site.node.data / "secret").write_text(SECRET)
    return site


@pytest.fixture(scope="module", params=[start_nginx, start_caddy], ids=["nginx", "caddy"])
def site(request, backend):
    def is_listening() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", backend.port)) == 0

    backend.start_node(STAFF_NETWORKS)
    request.param(backend.node, backend.port)
    backend.node.trial.wait_for("the proxy", is_listening)
    yield backend
    backend.node.trial.stop("proxy")


@pytest.fixture
def name():
    """A name for a token that no other test has used."""
    return f"token-{next(Browser.numbers)}"


def assert_refused(page: Page) -> None:
    assert page.status == 403 and f"{OUTSIDE} is outside" in page.text, str(page)


def test_bearer_token(site, name):
    token = site.token(name, "--role", "publish")
    assert Visitor(site, INSIDE).call("/api/v1/held", token).status == 200
    assert_refused(Visitor(site, OUTSIDE).call("/api/v1/held", token))
    assert Visitor(site, OUTSIDE).call("/api/v1/datasets", token).status == 200


def test_dataset_token(site, name):
    description = ["--title", f"{name}@en", "--description", "Parks.@en"]
    require(site.node.dela("publish", *description))
    (dataset,) = require(site.node.dela("--json", "search", name)).json()["datasets"][:1]
    token = site.token(name, "--dataset", dataset["id"])
    upload = (f"/api/v1/datasets/{dataset['id']}/files?name=parks.csv", token, b"park,trees\nA,1\n")

    assert_refused(Visitor(site, OUTSIDE).call(*upload))
    accepted = Visitor(site, INSIDE).call(*upload)
    assert accepted.status == 200 and json.loads(accepted.text), accepted.text


def test_token_form_and_its_session(site, name):
    form = {"token": site.token(name, "--role", "publish")}
    outsider = Visitor(site, OUTSIDE)
    assert_refused(outsider.submit("/share/sign-in", form))
    assert not outsider.cookies

    colleague = Visitor(site, INSIDE)
    assert colleague.submit("/share/sign-in", form).status == 303
    assert colleague.role() == "publish"
    assert_refused(Visitor(site, OUTSIDE, colleague.cookies).open("/share/dataset"))
    assert colleague.role() == "publish"


def test_one_time_link(site):
    link = site.link()
    colleague = Visitor(site, INSIDE)
    form = colleague.open(link).hidden_fields()

    assert_refused(Visitor(site, OUTSIDE).open(link))
    assert_refused(Visitor(site, OUTSIDE).submit(urlsplit(link).path, form))
    assert colleague.submit(urlsplit(link).path, form).status == 303
    assert colleague.role() == "govern"


def test_single_sign_on(site):
    assert_refused(Visitor(site, OUTSIDE).open("/share/sign-in/oidc"))

    colleague = Visitor(site, INSIDE)
    response = colleague.authenticate("publisher")
    assert_refused(Visitor(site, OUTSIDE, colleague.cookies).open(response))
    assert colleague.open(response).status == 200
    assert colleague.role() == "publish"


def test_the_public_and_the_operator_are_unaffected(site):
    outsider = Visitor(site, OUTSIDE)
    assert outsider.open("/").status == 200
    assert outsider.submit("/api/3/action/package_search", {"q": "parks"}).status == 200

    assert site.node.request("/metrics").status == 200
    require(site.node.dela("token", "list"))
    require(site.node.delad("backup", f"backup-{next(Browser.numbers)}.tar"))


def test_a_stopped_node_leaves_no_link_in_the_log_and_the_setting_is_optional(site, name):
    link = site.link()
    site.node.trial.stop(site.node.name)
    assert Visitor(site, INSIDE).open(link).status == 502

    site.start_node("")
    assert "code=" not in Path("proxy.log").read_text()
    anybody = Visitor(site, OUTSIDE)
    anybody.submit("/share/sign-in", {"token": site.token(name, "--role", "read")})
    assert anybody.role() == "read"
    for path in ["/metrics", "/api/v1/peers", "/api/v1/nodes"]:
        assert anybody.open(path).status == 404
    assert anybody.open("/api/v1/token-file").status == 403
    site.start_node(STAFF_NETWORKS)
