"""Publishes a table in the web UI, as a clerk does with a sign-in link and a browser without scripts.

Usage: clerk.py CA_FILE ADDRESS LINK FILE OTHER_SITE

Every host name resolves to ADDRESS. The table follows the specification that the page suggests.
Neither the link nor the session may work at OTHER_SITE.
"""

import http.cookiejar
import socket
import ssl
import sys
import urllib.error
import urllib.parse
import urllib.request
from dataclasses import dataclass, field
from html.parser import HTMLParser
from pathlib import Path

SIGNED_IN = "/share/sign-out"


@dataclass
class Form:
    action: str
    fields: list[tuple[str, str]] = field(default_factory=list)
    buttons: list[dict[str, str]] = field(default_factory=list)
    has_file: bool = False


class Page(HTMLParser):
    """A page, and the values that its forms would submit."""

    def __init__(self, url: str, text: str) -> None:
        super().__init__()
        self.url = url
        self.text = text
        self.forms: list[Form] = []
        self.in_textarea = False
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = {name: value or "" for name, value in attrs}
        if tag == "form":
            self.forms.append(Form(urllib.parse.urljoin(self.url, given.get("action", ""))))
        if not self.forms:
            return

        form = self.forms[-1]
        is_unchecked = given.get("type") in ("radio", "checkbox") and "checked" not in given
        if tag == "button":
            form.buttons.append(given)
        elif given.get("type") == "file":
            form.has_file = True
        elif tag in ("input", "select", "textarea") and "name" in given and not is_unchecked:
            form.fields.append((given["name"], given.get("value", "")))
            self.in_textarea = tag == "textarea"
        elif tag == "option" and "selected" in given:
            form.fields[-1] = (form.fields[-1][0], given["value"])

    def handle_data(self, data: str) -> None:
        if self.in_textarea:
            fields = self.forms[-1].fields
            fields[-1] = (fields[-1][0], data)

    def handle_endtag(self, tag: str) -> None:
        self.in_textarea = False


class Browser:
    def __init__(self, ca_file: str) -> None:
        self.cookies = http.cookiejar.CookieJar()
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=ca_file)),
            urllib.request.HTTPCookieProcessor(self.cookies),
        )

    def open(self, url: str, body: bytes | None = None, **headers: str) -> Page:
        origin = "/".join(url.split("/")[:3])
        request = urllib.request.Request(url, body, {"Origin": origin})
        for name, value in headers.items():
            request.add_header(name.replace("_", "-"), value)
        try:
            response = self.opener.open(request, timeout=600)
        except urllib.error.HTTPError as error:
            response = error
        return Page(response.url, response.read().decode())

    def press(self, page: Page, attribute: str, start: str, **typed: str) -> Page:
        """Fills in fields, and presses the first button whose attribute begins with `start`."""
        for form in page.forms:
            for button in form.buttons:
                if button.get(attribute, "").startswith(start):
                    fields = [(name, typed.get(name, value)) for name, value in form.fields]
                    if "name" in button:
                        fields.append((button["name"], button["value"]))
                    return self.open(form.action, urllib.parse.urlencode(fields).encode())
        sys.exit(f"{page.url} has no button whose {attribute} is {start}:\n{page.text}")

    def upload(self, page: Page, file: Path) -> Page:
        form = next(form for form in page.forms if form.has_file)
        part = "--border\r\nContent-Disposition: form-data; name="
        before = [(name, value) for name, value in form.fields if name != "address"]
        head = "".join(f'{part}"{name}"\r\n\r\n{value}\r\n' for name, value in before)
        head += f'{part}"file"; filename="{file.name}"\r\n\r\n'
        body = head.encode() + file.read_bytes() + b"\r\n--border--\r\n"
        return self.open(form.action, body, Content_Type="multipart/form-data; boundary=border")

    def sign_in(self, link: str) -> Page:
        action, _, code = link.partition("?")
        return self.open(action, code.encode())


def resolve_all_to(address: str) -> None:
    resolve = socket.getaddrinfo
    socket.getaddrinfo = lambda _host, *rest: resolve(address, *rest)  # type: ignore[assignment]


def main(ca_file: str, address: str, link: str, file: str, other_site: str) -> None:
    resolve_all_to(address)
    browser = Browser(ca_file)
    if SIGNED_IN in browser.sign_in(other_site + link[link.index("/share/") :]).text:
        sys.exit(f"the link works at {other_site}")

    overview = browser.sign_in(link)
    if SIGNED_IN not in overview.text:
        sys.exit(f"the link does not sign in:\n{overview.text}")
    session = "; ".join(f"{cookie.name}={cookie.value}" for cookie in browser.cookies)
    if SIGNED_IN in browser.open(f"{other_site}/share", Cookie=session).text:
        sys.exit(f"the session works at {other_site}")

    form = browser.upload(overview, Path(file))
    mapping = browser.press(form, "value", "specification:")
    form = browser.press(mapping, "value", "follow")
    done = browser.press(
        form, "id", "publish", title_sv="Leverantörsreskontra", description_sv="Våra fakturor."
    )
    if "/specification/" not in done.text or "/dataset/" not in done.text:
        sys.exit(f"the table was not published:\n{done.text}")


if __name__ == "__main__":
    main(*sys.argv[1:])
