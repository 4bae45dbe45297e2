"""Workers get their parent's configuration, never its identity, and a process says what it loses."""

from __future__ import annotations

import asyncio
import os
import signal
import sys
import textwrap
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable

import pytest

import vigil
from support import REDACTED, Server, all_bytes, eventually, make_engine, operations, script
from vigil import AuditEngine, AuditQuery, verify

METHODS = ["fork", "spawn", "forkserver"]
PROTECTED = {
    "storage": {"backends": [{"type": "file", "directory": "trail"}]},
    "security": {"encryption": {"secret_key": "hush"}},
    "processing": {"sanitization": {"redact_patterns": ["salary"]}},
}
JOBS = """
import multiprocessing, os, vigil
from concurrent.futures import ProcessPoolExecutor

@vigil.audit_log
def job(name, salary=0):
    return vigil.get_default_engine().health()["healthy"]
"""


def actors() -> dict[str, str]:
    """Map the name of each job to its user, or else to the type of its actor."""
    events = AuditQuery.search(operation="job")
    return {
        event.action.parameters.name: event.actor.username if event.actor.type == "user" else event.actor.type
        for event in events
    }


@pytest.mark.parametrize(
    ("method", "middleware", "sign_in"),
    [
        ("fork", True, "set_actor"),
        ("spawn", True, "set_actor"),
        ("fork", False, "set_actor"),
        ("fork", True, "flask_login"),
        ("fork", False, "flask_login"),
    ],
)
def test_pool_that_starts_during_a_flask_request(method: str, middleware: bool, sign_in: str) -> None:
    script(
        JOBS,
        f"""
        if __name__ == "__main__":
            import flask, flask_login, vigil.integrations
            pool = ProcessPoolExecutor(1, multiprocessing.get_context("{method}"))
            app = flask.Flask("shop")
            app.secret_key = "test"
            flask_login.LoginManager(app).user_loader(lambda name: None)
            if {middleware}:
                vigil.integrations.FlaskAuditMiddleware(app)

            @app.get("/<name>")
            def view(name):
                user = flask_login.UserMixin()
                user.id = name
                vigil.set_actor(name) if "{sign_in}" == "set_actor" else flask_login.login_user(user)
                pool.submit(job, "plain " + name).result()
                if name == "bob":
                    pool.submit(vigil.carry(job), "carried").result()
                return ""

            for name in ("ann", "bob", "eve"):
                assert app.test_client().get(name, headers={{"X-Request-ID": name}}).status_code == 200
            pool.shutdown()
        """,
    )
    assert actors() == {"plain ann": "system", "plain bob": "system", "carried": "bob", "plain eve": "system"}
    assert operations("action:job request_id:*") == operations("action:job request_id:bob") == ["job"] * middleware


@pytest.mark.parametrize("library", ["multiprocessing", "billiard"])
def test_pool_that_forks_inside_bind(library: str) -> None:
    script(
        JOBS,
        f"""
        import {library}
        with vigil.bind("ann"):
            pool = {library}.get_context("fork").Pool(1)
        pool.apply(job, ["later"])
        pool.terminate()
        """,
    )
    assert actors() == {"later": "system"}


def test_carry_to_a_thread_and_to_a_task(engine: AuditEngine) -> None:
    @vigil.audit_log
    def job(name: str) -> None:
        engine.log("inner")
        vigil.set_actor(vigil.current_actor())

    @vigil.audit_log(action="job")
    async def coroutine(name: str) -> None:
        pass

    with ThreadPoolExecutor(1) as pool:
        with vigil.bind("ann"):
            pool.submit(vigil.carry(job), "thread").result()
            carried = vigil.carry(coroutine)
        pool.submit(job, "next").result()
    with vigil.bind("bob"):
        asyncio.run(carried("task"))
    assert actors() == {"thread": "ann", "next": "system", "task": "ann"}


def test_gunicorn_with_preload(serve: Callable[..., Server]) -> None:
    application = f"""
        import flask, vigil.integrations
        vigil.AuditEngine(config={PROTECTED})
        vigil.set_actor("deployer")
        job("preload")
        app = flask.Flask("shop")

        @app.get("/<name>")
        def view(name):
            if name == "ann":
                vigil.set_actor(name)
            return [job(name)]
        """
    Path("shop.py").write_text(JOBS + textwrap.dedent(application))
    options = [
        "--preload",
        "--bind",
        "127.0.0.1:{port}",
        *(["--no-control-socket"] if sys.version_info >= (3, 10) else []),
    ]
    server = serve(sys.executable, "-m", "gunicorn", *options, "shop:app")
    assert [server.call(f"/{name}") for name in ("first", "ann", "next")] == [[True]] * 3
    server.stop()
    AuditEngine(config=PROTECTED)
    assert actors() == {"preload": "deployer", "first": "anonymous", "ann": "ann", "next": "anonymous"}


def assert_protected(jobs: int) -> None:
    assert not [path for path in Path().rglob("*.log") if path.parent != Path("trail")]
    # Without the quotes, the word occurs in Base64 now and then.
    assert b'"job"' not in all_bytes("trail")
    AuditEngine(config=PROTECTED)
    assert [event.action.parameters.salary for event in AuditQuery.search()] == [REDACTED] * jobs
    assert verify().problems == []


@pytest.mark.parametrize(
    ("library", "method"), [*(("multiprocessing", method) for method in METHODS), ("billiard", "spawn")]
)
def test_workers_and_their_workers_get_the_configuration(library: str, method: str) -> None:
    Path("elsewhere").mkdir()
    script(
        JOBS,
        f"""
        import {library}
        vigil.get_default_engine()

        def work(depth):
            vigil.AuditEngine()
            assert job("child", 5000) and "hush" not in str(os.environ)
            if depth:
                child = {library}.get_context("{method}").Process(target=work, args=(depth - 1,))
                child.start()
                child.join()
                assert child.exitcode == 0

        if __name__ == "__main__":
            vigil.AuditEngine(config={PROTECTED})
            os.chdir("elsewhere")
            work(2)
        """,
    )
    assert_protected(3)


def test_worker_follows_a_replaced_default_engine() -> None:
    script(
        JOBS,
        f"""
        vigil.AuditEngine()
        if __name__ == "__main__":
            vigil.set_default_engine(vigil.AuditEngine(config={PROTECTED}))
            with multiprocessing.get_context("spawn").Pool(1) as pool:
                assert pool.apply(job, ["child", 5000])
        """,
    )
    assert_protected(1)


@pytest.mark.parametrize(
    ("method", "before", "meanwhile"),
    [
        ("fork", "pass", "pass"),
        ("fork", "vigil.get_default_engine()", "pass"),
        ("fork", "pass", "pool.apply(job, ['early'])"),
        ("spawn", "vigil.AuditEngine()", "pass"),
    ],
)
def test_pool_that_is_older_than_the_engine_fails_closed(method: str, before: str, meanwhile: str) -> None:
    done = script(
        JOBS,
        f"""
        if __name__ == "__main__":
            {before}
            with multiprocessing.get_context("{method}").Pool(1) as pool:
                {meanwhile}
                vigil.set_default_engine(vigil.AuditEngine(config={PROTECTED}))
                pool.apply(job, ["child", 5000])
                assert not pool.apply(job, ["child", 5000])
        """,
    )
    assert "create the engine before the pool" in done.stderr
    assert b"child" not in all_bytes("logs")


def test_pool_that_is_older_than_any_configuration_is_reported() -> None:
    program = """
        with multiprocessing.get_context("fork").Pool(1):
            vigil.AuditEngine(config={"storage": {"backends": [{"type": "file", "directory": "trail"}]}})
        """
    assert "do not get this engine" in script(JOBS, program).stderr


@pytest.mark.parametrize("picklable", [True, False])
def test_custom_backend_is_passed_on_or_reported(picklable: bool) -> None:
    done = script(
        JOBS,
        f"""
        class Printer(vigil.storage.base.StorageBackend):
            local = True
            def write(self, batch, durable):
                print("printed", flush=True)

        if __name__ == "__main__":
            printer = Printer()
            printer.hook = None if {picklable} else lambda: None
            vigil.AuditEngine(backends=[printer])
            with multiprocessing.get_context("spawn").Pool(1) as pool:
                assert pool.apply(job, ["child"]) == {picklable}
        """,
    )
    assert ("printed" in done.stdout, "cannot be passed" in done.stderr) == (picklable, not picklable)
    assert operations() == ["job"]


@pytest.fixture
def unwritable() -> None:
    """Root ignores permissions, so there a file stands in the way."""
    if os.geteuid() == 0:
        Path("logs").touch()
    else:
        Path("logs").mkdir(0o500)


@pytest.mark.parametrize(
    ("ending", "status"),
    [("", 0), ("engine.close()", 0), ("os.kill(os.getpid(), 15); time.sleep(600)", -signal.SIGTERM)],
)
def test_loss_is_reported_once_at_exit(unwritable: None, ending: str, status: int) -> None:
    program = """
        import logging, os, time, vigil
        logging.disable()
        engine = vigil.AuditEngine()
        for _ in range(20_000):
            engine.log("x")
        """
    (line,) = script(program, ending, status=status).stderr.splitlines()
    assert line.startswith("vigil: 20000 audit events for file backend")
    assert "are lost" in line


def test_pool_worker_reports_before_it_is_terminated(unwritable: None) -> None:
    done = script(JOBS, "with multiprocessing.get_context('fork').Pool(1) as pool: pool.map(job, range(100))")
    assert "100 events for file backend" in done.stderr


def test_health_counts_unsaved_and_lost_events(unwritable: None, capfd: Any) -> None:
    engine = make_engine()
    for _ in range(3):
        engine.log("x")
    eventually(lambda: engine.health()["unsaved"] == 3)
    assert (engine.health()["healthy"], engine.health()["lost"]) == (False, 0)
    engine.close()
    assert engine.health()["lost"] == engine.get_stats()["lost"] == 3
    assert "3 audit events" in capfd.readouterr().err
