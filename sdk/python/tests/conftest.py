"""Every test runs in an empty directory, without a default engine or settings from the environment."""

import os

import pytest
from hypothesis import HealthCheck, settings

import clouds
import servers
from support import Node, Server
from vigil import AuditEngine, set_actor, set_default_engine
from vigil.core import lifecycle

settings.register_profile(
    "fixed", derandomize=True, database=None, deadline=None, suppress_health_check=list(HealthCheck)
)
settings.load_profile("fixed")

# What a test module imports, and the fixtures that a test uses, to start real processes.
STARTERS = {"subprocess", "python", "script", "Node", "Server"}
STARTING_FIXTURES = {"node", "postgresql", "mariadb", "s3", "serve"}


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    for item in items:
        if STARTERS & set(vars(item.module)) or STARTING_FIXTURES & set(item.fixturenames):
            item.add_marker("processes")


@pytest.fixture(autouse=True)
def isolated(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in list(os.environ):
        if name.startswith(("VIGIL_AUDIT_", "AWS_", "PG", "DATABASE_URL")) or name.lower().endswith("_proxy"):
            monkeypatch.delenv(name)
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    yield
    for writer in lifecycle._active_writers():
        writer.close()
    set_default_engine(None)
    set_actor(None)


@pytest.fixture
def engine():
    return AuditEngine()


@pytest.fixture
def node(tmp_path):
    node = Node(tmp_path / "node")
    node.start()
    yield node
    node.stop()


@pytest.fixture(scope="session")
def postgresql():
    yield from servers.running(servers.PostgreSQL)


@pytest.fixture(scope="session")
def mariadb():
    yield from servers.running(servers.MariaDB)


@pytest.fixture(scope="session")
def s3():
    yield from servers.running(servers.S3)


@pytest.fixture
def azure():
    yield from clouds.serving(clouds.Azure)


@pytest.fixture
def gcs(monkeypatch):
    monkeypatch.setattr("google.auth.default", lambda *_, **__: pytest.fail("looked for default credentials"))
    # Otherwise a thread of the client asks for the bucket's location, and goes on asking after the test.
    monkeypatch.setenv("DISABLE_GCS_PYTHON_CLIENT_OTEL_BUCKET_METADATA", "true")
    yield from clouds.serving(clouds.Gcs)


@pytest.fixture
def serve():
    """Start servers from commands in which ``{port}`` stands for a free port."""
    started = []

    def start(*command):
        started.append(Server(command))
        started[-1].start()
        return started[-1]

    yield start
    for server in started:
        server.stop()
