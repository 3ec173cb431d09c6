import tempfile
from contextlib import closing
from pathlib import Path

import pytest
from harness import CLUSTER, Frontdesk
from marketplace import OPERATOR_SETTINGS, Marketplace, Receiver
from push_services import PushServices

# Processes preload only the first hundred sites, so the cluster's tests get those that load on use.
IDLE_SITES = 100


@pytest.fixture(scope="package")
def push_services(tmp_path_factory):
    with closing(PushServices(tmp_path_factory.mktemp("push"))) as services:
        yield services


@pytest.fixture(scope="package", params=[("dev", "--empty"), CLUSTER], ids=["sqlite", "postgresql"])
def market(request, push_services):
    with tempfile.TemporaryDirectory() as folder:
        # As root, PostgreSQL runs as another user, who must be able to enter.
        Path(folder).chmod(0o711)
        settings = OPERATOR_SETTINGS | push_services.to_settings()
        with Frontdesk(Path(folder), request.param, **settings) as server:
            market = Marketplace(server)
            for _ in range(IDLE_SITES if request.param == CLUSTER else 0):
                market.add_seller()
            yield market
        log = server.log.read_text()
        assert "panicked" not in log and OPERATOR_SETTINGS["DESK__OPERATOR_KEY"] not in log


@pytest.fixture
def receiver():
    with closing(Receiver()) as receiver:
        yield receiver
