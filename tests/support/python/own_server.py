"""Runs async tests, and gives each test that needs one a Frontdesk of its own."""

import asyncio
import inspect

import pytest
from servers import Frontdesk

# Only a test that hangs reaches this limit.
TEST_SECONDS = 120


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem):
    test = pyfuncitem.obj
    if not inspect.iscoroutinefunction(test):
        return None
    arguments = {name: pyfuncitem.funcargs[name] for name in inspect.signature(test).parameters}
    asyncio.run(asyncio.wait_for(test(**arguments), TEST_SECONDS))
    return True


@pytest.fixture
def frontdesk(tmp_path):
    with Frontdesk(tmp_path) as server:
        yield server
