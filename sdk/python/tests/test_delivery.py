"""What becomes of events when a backend and its spool fail."""

import errno
import json
import math
from pathlib import Path
from unittest import mock

import pytest

from support import NEVER_BY_TIME, TIMEOUT
from vigil import AuditEngine, ComplianceError
from vigil.compliance import gdpr
from vigil.core.exceptions import PartialWriteError, RejectedError
from vigil.storage.base import StorageBackend


class Limited(StorageBackend):
    """Stores events until it has ``capacity`` of them, and rejects the operation ``bad``."""

    def __init__(self, capacity=math.inf):
        self.capacity = capacity
        self.operations = []

    def write(self, batch, durable):
        rejected = []
        for written, event in enumerate(batch):
            operation = json.loads(event.line)["action"]["operation"]
            if len(self.operations) >= self.capacity:
                raise PartialWriteError("full", written)
            if operation == "bad":
                rejected.append(event)
            else:
                self.operations.append(operation)
        if rejected:
            raise RejectedError("invalid", rejected)


def engine_with(backend, operations, spool_works=True):
    if not spool_works:
        Path("spool").touch()
    config = {"storage": {"spool_directory": "spool"}, "performance": NEVER_BY_TIME}
    engine = AuditEngine(config=config, backends=[backend], strict=True)
    for operation in operations:
        engine.log(operation, actor="ann")
    return engine


@pytest.mark.parametrize("spool_works", [True, False], ids=["spool", "memory"])
def test_backend_that_takes_part_of_a_batch_gets_the_rest_once(spool_works):
    backend = Limited(capacity=2)
    engine = engine_with(backend, "abcde", spool_works)
    assert not engine.flush(TIMEOUT)
    assert (backend.operations, engine.health()["unsaved"]) == (list("ab"), 0 if spool_works else 3)
    backend.capacity = math.inf
    assert engine.flush(TIMEOUT)
    assert (backend.operations, engine.health()["lost"]) == (list("abcde"), 0)
    assert engine.channels[-1].health()["waiting_bytes"] == 0


def test_rejected_event_that_no_spool_can_keep_counts_as_lost():
    backend = Limited()
    engine = engine_with(backend, ["a", "bad", "b"], spool_works=False)
    engine.flush(TIMEOUT)
    health = engine.health()
    assert (backend.operations, health["lost"], health["unsaved"], health["healthy"]) == (["a", "b"], 1, 0, False)


@pytest.mark.parametrize("capacity", [0, 1, math.inf])
def test_damaged_line_in_the_spool_counts_as_lost_once_and_takes_no_other_with_it(capacity):
    backend = Limited(capacity=0)
    engine = engine_with(backend, "abc")
    assert not engine.flush(TIMEOUT)
    spool = engine.channels[-1].spool
    with spool.delivering(TIMEOUT):
        (segment,) = spool.segments()
        first, second, third = segment.read_bytes().splitlines(keepends=True)
        segment.write_bytes(first + second[:20] + b"\n" + third)
        backend.capacity = capacity
    engine.flush(TIMEOUT)
    backend.capacity = math.inf
    engine.flush(TIMEOUT)
    assert (backend.operations, engine.health()["lost"]) == (["a", "c"], 1)


def test_events_in_an_unreadable_spool_do_not_count_as_delivered_or_hold_up_later_ones():
    backend = Limited(capacity=0)
    engine = engine_with(backend, "a")
    assert not engine.flush(TIMEOUT)
    spool = engine.channels[-1].spool
    broken = mock.Mock(side_effect=OSError(errno.EIO, "Input/output error"))
    with mock.patch.multiple(spool, segments=broken, append=broken):
        assert not engine.flush(TIMEOUT)
        backend.capacity = math.inf
        engine.log("b")
        assert not engine.flush(TIMEOUT)
        assert (backend.operations, engine.health()["healthy"]) == (["b"], False)
    assert engine.flush(TIMEOUT)
    assert (backend.operations, engine.health()["healthy"]) == (["b", "a"], True)


def test_spool_that_never_worked_does_not_prevent_delivery():
    backend = Limited()
    engine = engine_with(backend, "")
    Path("spool").symlink_to("spool")
    engine.log("a")
    assert engine.flush(TIMEOUT)
    assert backend.operations == ["a"]


def test_erasure_fails_while_the_subjects_events_wait_in_memory():
    engine_with(Limited(capacity=0), "a", spool_works=False)
    with pytest.raises(ComplianceError, match="wait in memory"):
        gdpr.erase("ann")


def test_failed_maintenance_is_reported_and_delivery_goes_on(caplog):
    backend = Limited()
    backend.maintain = mock.Mock(side_effect=OSError("no permission"))
    engine = engine_with(backend, "")
    for operation in "ab":
        engine.log(operation)
        assert engine.flush(TIMEOUT)
    assert backend.operations == ["a", "b"]
    assert "retention or compression failed" in caplog.text
