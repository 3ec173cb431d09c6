"""All tests share one Frontdesk. A test of every platform runs for all of them at the same time."""

import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest
import servers
from fake_platform import SECRET_MARK
from harness import Channel, Frontdesk

RESULT = pytest.StashKey()


@pytest.fixture(scope="session")
def frontdesk(tmp_path_factory):
    with Frontdesk(tmp_path_factory.mktemp("frontdesk")) as server:
        yield server


@pytest.fixture
def own_server(tmp_path):
    with servers.Frontdesk(tmp_path) as server:
        yield server


@pytest.fixture
def cluster_folder():
    """As root, PostgreSQL runs as another user, who must be able to enter."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o711)
        yield Path(folder)


@pytest.fixture
def connect(frontdesk):
    start = frontdesk.log.stat().st_size
    with ExitStack() as stack:
        yield lambda kind, **settings: stack.enter_context(Channel(frontdesk, kind, **settings))
    log = frontdesk.log.read_bytes()[start:].decode(errors="replace")
    print(log)
    assert SECRET_MARK not in log and "panicked" not in log


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    """The first platform of a test also runs the others, because tests mostly wait for retries."""
    if not pyfuncitem.get_closest_marker("together"):
        return None

    def run(item):
        with Channel(pyfuncitem.funcargs["frontdesk"], item.callspec.params["channel"]) as channel:
            item.obj(channel)

    if RESULT not in pyfuncitem.stash:
        items = [item for item in pyfuncitem.session.items if item.obj is pyfuncitem.obj]
        with ThreadPoolExecutor(len(items)) as pool:
            for item in items:
                item.stash[RESULT] = pool.submit(run, item)
    pyfuncitem.stash[RESULT].result()
    return True
