"""Serves records/*.xml with pycsw on the port in the first argument, for test_csw.py.

Creates the file `ready` once it listens. While the file `stop` exists, a request for the third
page ends the process.
"""

import os
import sys
from pathlib import Path
from typing import Any
from wsgiref.simple_server import make_server

from pycsw import wsgi
from pycsw.core import admin, config, metadata, repository

DATABASE = f"sqlite:///{Path.cwd()}/records.db"

# The advertised URL is wrong on purpose: a node must stay at the URL that it was given.
SETTINGS = """\
[server]
home={home}
url=http://127.0.0.1:{port}/elsewhere
mimetype=application/xml; charset=UTF-8
encoding=UTF-8
language=en-US
maxrecords=10
profiles=apiso
[manager]
transactions=false
[metadata:main]
identification_title=Fictional geodata
identification_keywords=fictional
identification_keywords_type=theme
[repository]
database={database}
table=records
[metadata:inspire]
enabled=false
"""


def load_records() -> None:
    admin.setup_db(DATABASE, "records", os.getcwd())
    context = config.StaticContext()
    records = repository.Repository(DATABASE, context, table="records")
    for path in sorted(Path("records").iterdir()):
        (record,) = metadata.parse_record(context, path.read_bytes(), records)
        record.xml = path.read_text(encoding="utf-8")
        records.insert(record, "local", "2026-01-01T00:00:00Z")


def application(request: dict[str, Any], start_response: object) -> Any:
    if request["PATH_INFO"] == "/elsewhere":
        raise ValueError("the node followed the advertised URL")
    if Path("stop").exists() and "startPosition=21&" in request["QUERY_STRING"]:
        os._exit(0)
    return wsgi.application(request, start_response)


def main() -> None:
    port = int(sys.argv[1])
    load_records()
    settings = Path("pycsw.cfg").resolve()
    settings.write_text(SETTINGS.format(home=os.getcwd(), port=port, database=DATABASE))
    os.environ["PYCSW_CONFIG"] = str(settings)
    with make_server("127.0.0.1", port, application) as server:
        Path("ready").touch()
        server.serve_forever()


if __name__ == "__main__":
    main()
