"""Jobs against mocks of paged APIs."""

import pytest
from mocks import PATHS, Portal
from publisher import Job, Publisher


@pytest.mark.parametrize("api", PATHS)
def test_every_page_is_published(trial, api):
    job = Job(Publisher(trial, "apis"), Portal().url + PATHS[api])
    job.check_whole(has_points="ArcGIS" in api)
