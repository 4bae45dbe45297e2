"""A sender raises nothing into the program, and however that ends, its events are stored or reported."""

from __future__ import annotations

import signal
import sys
import textwrap
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable, Iterator

import pytest

from support import Node, Server, eventually, free_port, on_disk, script
from vigil.client import Client, Loss, Totals

IMPORTS = "import asyncio, logging, multiprocessing, os, signal, sys, threading, time"
TERMINATE = "os.kill(os.getpid(), signal.SIGTERM)"
WAIT = "time.sleep(600)"
PATCH = "from gevent import monkey; monkey.patch_all()"


class Topic:
    """The events of one test, and the parts of a program that sends them."""

    def __init__(self, node: Node, url: str | None = None) -> None:
        self.node = node
        self.name = uuid.uuid4().hex
        self.url = url or node.url
        self.create = textwrap.dedent(f"""
            from vigil.client import Client
            sender = Client("{self.url}", ca_file="{node.directory}/tls.crt").sender(linger=3600)
            def send(*numbers):
                for n in numbers:
                    assert sender.send(dict(topic="{self.name}", n=n))
            """)

    def rows(self) -> list[Any]:
        return self.node.call("/v1/query", {"q": f"topic:{self.name}", "limit": 10000})["rows"]

    def stored(self) -> list[int]:
        return sorted(row["n"] for row in self.rows())


@pytest.fixture(scope="module")
def shared_node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    node = Node(tmp_path_factory.mktemp("node"))
    node.start()
    yield node
    node.stop()


@pytest.fixture
def topic(shared_node: Node) -> Topic:
    return Topic(shared_node)


@pytest.fixture
def unreachable(shared_node: Node) -> Topic:
    return Topic(shared_node, f"http://127.0.0.1:{free_port()}")


def test_gunicorn_with_gevent_and_preload(serve: Callable[..., Server], shared_node: Node) -> None:
    topic = Topic(shared_node, shared_node.url.replace("http", "https"))
    application = """
        send(-1)
        sender.flush()
        def app(environ, start_response):
            send(int(environ["PATH_INFO"][1:]))
            start_response("200 OK", [])
            return [b"true"]
        """
    Path("shop.py").write_text(topic.create.replace("linger=3600", "") + textwrap.dedent(application))
    options = ["-k", "gevent", "-w", "2", "--preload", "--bind", "127.0.0.1:{port}"]
    options += ["--no-control-socket"] if sys.version_info >= (3, 10) else []
    server = serve(sys.executable, "-m", "gunicorn", *options, "shop:app")
    with ThreadPoolExecutor(8) as pool:
        assert all(pool.map(lambda n: server.call(f"/{n}"), range(200)))
    server.stop()
    assert (server.process.returncode, topic.stored()) == (0, list(range(-1, 200)))


def test_gunicorn_replaces_a_worker_while_the_node_is_down(
    serve: Callable[..., Server], unreachable: Topic, capfd: pytest.CaptureFixture[str]
) -> None:
    application = """
        def app(environ, start_response):
            if environ["PATH_INFO"] == "/logs":
                send(1)
            start_response("200 OK", [])
            return [b"true"]
        """
    Path("shop.py").write_text(unreachable.create + textwrap.dedent(application))
    options = ["--max-requests", "1", "--timeout", "25", "--bind", "127.0.0.1:{port}"]
    options += ["--no-control-socket"] if sys.version_info >= (3, 10) else []
    server = serve(sys.executable, "-m", "gunicorn", *options, "shop:app")
    assert server.call("/logs")
    assert server.call("/")
    printed = capfd.readouterr().err
    assert "1 events unconfirmed" in printed
    assert "WORKER TIMEOUT" not in printed


def test_uvicorn_sends_what_is_logged_while_it_shuts_down(serve: Callable[..., Server], topic: Topic) -> None:
    application = """
        import contextlib, fastapi
        @contextlib.asynccontextmanager
        async def lifespan(app):
            yield
            send(2)
        app = fastapi.FastAPI(lifespan=lifespan)
        app.get("/")(lambda: send(1))
        """
    Path("shop.py").write_text(topic.create + textwrap.dedent(application))
    server = serve(sys.executable, "-m", "uvicorn", "shop:app", "--port", "{port}")
    server.call("/")
    server.stop()
    assert (server.process.returncode, topic.stored()) == (-signal.SIGTERM, [1, 2])


@pytest.mark.parametrize("patch_first", [True, False])
def test_gevent_with_a_handler_that_closes_the_sender(topic: Topic, patch_first: bool) -> None:
    parts = [PATCH, topic.create] if patch_first else [topic.create, "send(0)", PATCH]
    program = f"""
        import gevent
        gevent.joinall([gevent.spawn(send, n) for n in range({int(not patch_first)}, 50)], raise_error=True)
        signal.signal(signal.SIGALRM, lambda *_: os._exit(sender.close().accepted))
        signal.setitimer(signal.ITIMER_REAL, 0.1)
        gevent.sleep(600)
        """
    script(IMPORTS, *parts, program, status=50)
    assert topic.stored() == list(range(50))


OWN_HANDLER = "signal.signal(signal.SIGTERM, lambda *_: os._exit(7))"


@pytest.mark.parametrize(
    ("before", "after", "ending", "status"),
    [
        ("", "", WAIT, -signal.SIGTERM),
        (PATCH, "", WAIT, -signal.SIGTERM),
        (OWN_HANDLER, "", WAIT, 7),
        ("", OWN_HANDLER, WAIT, 7),
        ("", "signal.signal(signal.SIGTERM, lambda *_: sys.exit(8))", WAIT, 8),
        ("signal.signal(signal.SIGTERM, signal.SIG_IGN)", "", "sys.exit(9)", 9),
    ],
)
def test_sigterm_sends_the_queue_and_keeps_the_status(
    topic: Topic, before: str, after: str, ending: str, status: int
) -> None:
    done = script(
        "import os, signal", before, IMPORTS, topic.create, after, "send(*range(213))", TERMINATE, ending, status=status
    )
    assert (topic.stored(), done.stderr) == (list(range(213)), "")


@pytest.mark.parametrize("send_first", [True, False])
def test_asyncio_handler_still_runs(topic: Topic, send_first: bool) -> None:
    program = f"""
        async def main():
            stopping = asyncio.Event()
            {"send(1)" if send_first else ""}
            asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
            {"" if send_first else "send(1)"}
            {TERMINATE}
            await stopping.wait()
            send(2)
        asyncio.run(main())
        sys.exit(5)
        """
    script(IMPORTS, topic.create, program, status=5)
    assert topic.stored() == [1, 2]


def test_sender_that_the_main_thread_never_sees(topic: Topic) -> None:
    body = textwrap.indent(topic.create + "send(1, 2)", "    ")
    program = "thread = threading.Thread(target=work); thread.start(); thread.join()"
    script(IMPORTS, f"def work():{body}", program, TERMINATE, WAIT, status=-signal.SIGTERM)
    assert topic.stored() == [1, 2]


@pytest.mark.parametrize(("handler", "status"), [("", -signal.SIGTERM), ("lambda *_: send(2) or sys.exit(3)", 3)])
def test_signal_in_the_middle_of_send(topic: Topic, handler: str, status: int) -> None:
    program = """
        send(1)
        def interrupt(frame, event, function):
            # At this moment, the sender holds its lock.
            if event == "c_return" and function.__qualname__ == "deque.append":
                sys.setprofile(None)
                signal.raise_signal(signal.SIGTERM)
        sys.setprofile(interrupt)
        send(0)
        """
    script(IMPORTS, handler and f"signal.signal(signal.SIGTERM, {handler})", topic.create, program, status=status)
    assert topic.stored() == ([0, 1, 2] if handler else [0, 1])


@pytest.mark.parametrize(
    ("handler", "status", "report"),
    [("", -signal.SIGTERM, "3 events unconfirmed: the process is ending"), (OWN_HANDLER, 7, "3 events for http")],
)
def test_loss_is_reported_at_sigterm(unreachable: Topic, handler: str, status: int, report: str) -> None:
    impatient = "import vigil.client.outbox; vigil.client.outbox._SIGTERM_SECONDS = 0.5"
    program = "logging.disable(); send(1, 2, 3); sender.flush(0)"
    taken = "while not sender._outbox._batch: time.sleep(0.01)"
    done = script(IMPORTS, handler, impatient, unreachable.create, program, taken, TERMINATE, WAIT, status=status)
    assert done.stderr.startswith(f"vigil: {report}")


def test_sigterm_serves_the_audit_trail_and_the_sender(topic: Topic) -> None:
    audit = "import vigil; vigil.AuditEngine().log('audited')"
    script(IMPORTS, topic.create, audit, "send(1)", TERMINATE, WAIT, status=-signal.SIGTERM)
    assert (topic.stored(), len(on_disk())) == ([1], 1)


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_children_of_multiprocessing(topic: Topic, method: str) -> None:
    program = f"""
        if __name__ == "__main__":
            send(0)
            context = multiprocessing.get_context("{method}")
            child = context.Process(target=send, args=[1])
            child.start()
            child.join()
            with context.Pool(1) as pool:
                pool.map(send, [2, 3])
        """
    script(IMPORTS, topic.create, program)
    assert topic.stored() == [0, 1, 2, 3]


@pytest.mark.parametrize("earlier", ["", "send(0)"])
def test_event_from_a_late_exit_handler(topic: Topic, earlier: str) -> None:
    done = script("import atexit; atexit.register(lambda: send(1))", topic.create, earlier)
    assert (topic.stored(), done.stderr) == ([0, 1] if earlier else [1], "")


def test_what_cannot_be_sent_is_reported_and_raises_nothing(topic: Topic) -> None:
    losses: list[Loss] = []

    def on_loss(loss: Loss) -> None:
        losses.append(loss)
        raise RuntimeError

    cycle: dict[str, Any] = {}
    cycle["self"] = cycle
    sender = Client(topic.url).sender(on_loss=on_loss)
    assert [sender.send(event) for event in (cycle, {(1, 2): 3}, None, {"topic": topic.name})] == [False] * 3 + [True]
    sender.close()
    assert not sender.send({})
    assert sender.totals == Totals(accepted=1, dropped=4)
    eventually(lambda: sum(loss.events for loss in losses) == 4)
    assert Loss("dropped", 1, "the sender is closed") in losses


def test_callers_deliver_if_no_thread_can_start(topic: Topic) -> None:
    refuse = """
        import vigil.utils.threads
        def refuse(*_):
            raise RuntimeError("can't start new thread")
        vigil.utils.threads._start_thread = refuse
        """
    script(IMPORTS, refuse, topic.create, "send(1); os._exit(0)")
    assert topic.stored() == [1]


def test_logging_handler(topic: Topic) -> None:
    program = f"""
        import logging.config
        handler = {{"class": "vigil.client.VigilHandler", "url": "{topic.url}", "fields": {{"topic": "{topic.name}"}}}}
        logging.config.dictConfig({{"version": 1, "handlers": {{"v": handler}}, "root": {{"handlers": ["v"]}}}})
        # As uvicorn does. It closes all handlers, but leaves them in use.
        logging.config.dictConfig({{"version": 1, "disable_existing_loggers": False}})
        cycle = []
        cycle.append(cycle)
        logging.getLogger("shop").warning("order %d", 7, extra={{"n": 1, "cart": {{"items": 2}}, "odd": cycle}})
        try:
            raise ValueError("declined") from KeyError("card")
        except ValueError:
            logging.exception("failed", extra={{"n": 2, "code": "E42", "level": "gold"}})
        """
    assert script(IMPORTS, program, TERMINATE, WAIT, status=-signal.SIGTERM).stderr == ""
    order, failure = sorted(topic.rows(), key=lambda row: row["n"])
    shown = [order[name] for name in ("message", "level", "logger", "cart.items", "odd")]
    assert shown == ["order 7", "warning", "shop", 2, "[[...]]"]
    assert (failure["exception.type"], failure["exception.message"]) == ("ValueError", "declined")
    assert (failure["code"], failure["level"], failure["extra.level"]) == ("E42", "error", "gold")
    assert "KeyError: 'card'" in failure["exception.stacktrace"]
    assert Path(order["code.file"]).name == "program.py"


def test_logging_handler_does_not_swallow_the_news_of_its_own_loss(unreachable: Topic) -> None:
    program = f"""
        from vigil.client import VigilHandler
        handler = VigilHandler("{unreachable.url}")
        logging.getLogger().addHandler(handler)
        logging.error("lost")
        sys.exit(sum(handler.sender.close(0)))
        """
    assert "vigil: 1 events " in script(IMPORTS, program, status=1).stderr
