"""PostgreSQL with PostGIS, on loopback."""

import os
import shutil
from pathlib import Path

from publisher import ROWS, SECRET, as_csv, position
from trial import Trial, free_port, require, run


class Postgres:
    """A server with the table `bad`, the superuser `postgres`, and `dela`, who needs a password."""

    def __init__(self, trial: Trial, name: str) -> None:
        postgis = max(Path("/usr/share/postgresql").glob("*/extension/postgis.control"))
        self.programs = Path("/usr/lib/postgresql", postgis.parts[4], "bin")
        folder, port, user = Path(name).resolve(), str(free_port()), []
        folder.mkdir()
        if os.geteuid() == 0:
            user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
            shutil.chown(folder, "postgres")
            folder.parent.chmod(0o711)
        require(
            run(*user, self.programs / "initdb", "-NEUTF8", "--no-locale", "-Upostgres", folder)
        )
        (folder / "pg_hba.conf").write_text(
            "host all dela all scram-sha-256\nhost all all all trust"
        )
        options = ["-F", "-h127.0.0.1", "-p", port, "-k", ""]
        trial.start(name, *user, self.programs / "postgres", "-D", folder, *options)
        self.url = f"postgres://postgres@127.0.0.1:{port}/postgres"
        trial.wait_for(name, lambda: run(self.programs / "pg_isready", "-d", self.url).code == 0)
        rows = [row | {"geom": "SRID=4326;POINT({} {})".format(*position(row))} for row in ROWS]
        Path("copy.csv").write_text(as_csv(rows))
        self.sql(
            "CREATE EXTENSION postgis",
            "CREATE TABLE bad (nr int PRIMARY KEY, plats text, kod text, djup numeric, geom geometry)",
            r"\copy bad FROM copy.csv CSV HEADER",
            "ALTER TABLE bad ALTER geom TYPE geometry USING ST_Transform(geom, 3011)",
            f"CREATE USER dela PASSWORD '{SECRET}'; GRANT ALL ON bad TO dela",
        )
        url = self.url.replace("postgres@", "dela@")
        self.settings = f'[jobs.databases.gis]\nurl = "{url}"\npassword_file = "../secret"\n'

    def sql(self, *commands: str) -> str:
        options = ["-XqAtvON_ERROR_STOP=1", *(f"-c{it}" for it in commands)]
        output = run(self.programs / "psql", self.url, *options, PGCLIENTENCODING="UTF8")
        return require(output).stdout
