"""Harvests a node with udata's own DCAT backend, as a preview, which keeps nothing.

All that is stood in for is udata's database, which a preview looks into and finds empty.
"""

import collections
import logging
import sys

import mongomock
from udata.app import create_app
from udata.settings import Defaults

# No node of the tests has more.
ITEMS_MAX = 100_000


class Settings(Defaults):
    """A udata without anything around it."""

    SECRET_KEY = API_TOKEN_SECRET = "of a site that nobody reaches"
    CACHE_TYPE = "flask_caching.backends.NullCache"
    HARVESTER_BACKENDS = ["dcat"]
    HARVEST_PREVIEW_MAX_ITEMS = ITEMS_MAX
    URLS_ALLOW_LOCAL = URLS_ALLOW_PRIVATE = True
    # The samples have addresses that cannot exist.
    URLS_RESOLVE_HOSTNAME = False
    URLS_ALLOWED_TLDS = Defaults.URLS_ALLOWED_TLDS | {"example"}
    MONGODB_SETTINGS = {
        "host": "mongodb://localhost/udata",
        "mongo_client_class": mongomock.MongoClient,
    }


def main(node: str) -> int:
    """Takes everything, and says what was not taken."""
    app = create_app(Settings)
    logging.disable(logging.CRITICAL)
    with app.test_request_context():
        from udata.harvest import actions
        from udata.harvest.models import HarvestSource

        address = f"{node}/catalog.rdf?profile=dcat-ap"
        job = actions.preview(HarvestSource(name="Dela", url=address, backend="dcat"))
    why = collections.Counter(error.message for item in job.items for error in item.errors)
    why.update(error.message for error in job.errors)
    taken = [item for item in job.items if item.status == "done"]
    if not taken or len(taken) != len(job.items):
        print(f"interop: FAILED, udata takes {len(taken)} of {len(job.items)}", file=sys.stderr)
        for message, times in why.most_common(10):
            print(f"interop: {times} times: {message}", file=sys.stderr)
        return 1
    print(f"interop: udata takes all {len(taken)} datasets and services")
    return 0
