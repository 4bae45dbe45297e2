"""Each event is stored once, or reported."""

import collections

import pytest

from conftest import CallError
from proxy import hang, lose_response, respond
from support import TIMEOUT, eventually

INVALID = {"x" * 600: "the name is too long"}


def totals(**counts):
    return {"pending": 0, "accepted": 0, "rejected": 0, "dropped": 0, "unconfirmed": 0, **counts}


def reported(client):
    counts = collections.Counter()
    for kind, events, _ in client("losses"):
        counts[kind] += events
    return counts


def test_lost_responses_cause_no_duplicates_but_equal_requests_are_both_stored(connect, proxy, topic):
    client = connect()
    proxy.faults = [lose_response, respond(429, headers={"Retry-After": 1})]
    assert client("send", events=topic.events(2)) == 2
    assert topic.stored() == [0, 1]
    # A slow machine only makes this longer.
    assert proxy.seen[2].time - proxy.seen[1].time > 0.9
    client("send", events=topic.events(2))
    assert topic.stored() == [0, 0, 1, 1]


def test_a_sender_batches_and_flushes_on_close(connect, proxy, topic):
    client = connect()
    proxy.faults = [lose_response, respond(502, "<html>Bad Gateway</html>")]
    client("queue", events=topic.events(700, message="word " * 200))
    assert client("close", timeout=TIMEOUT) == totals(accepted=700)
    assert topic.stored() == list(range(700))
    assert len({request.key for request in proxy.seen}) == 2


def test_a_sender_needs_no_flush_and_keeps_the_time_of_events(connect, node, topic):
    client = connect(linger=0.01)
    client("queue", events=topic.events(1) + topic.events(1, 2, timestamp="2024-05-06T07:08:09Z"))
    eventually(lambda: topic.stored() == [0, 1])
    [stamped] = node.find(f"{topic.query} _time:1h")
    assert (stamped["n"], "_time_assumed" in stamped) == (0, False)


def test_a_batch_whose_response_was_lost_in_a_crash_is_stored_once(connect, node, proxy, topic):
    def crash(exchange):
        lose_response(exchange)
        with node.crashed():
            pass

    client = connect()
    proxy.faults = [crash]
    client("queue", events=topic.events(5))
    assert client("close", timeout=TIMEOUT) == totals(accepted=5)
    assert topic.stored() == list(range(5))


def test_rejected_events_are_reported(connect, proxy, topic):
    client = connect()
    with pytest.raises(CallError, match="stored 1 and rejected 1; event 2: "):
        client("send", events=[*topic.events(1), INVALID])
    with pytest.raises(CallError, match="stored 0 and rejected 1"):
        client("send", events=[INVALID])
    proxy.faults = [lose_response]
    client("queue", events=[INVALID, *topic.events(1, 3)])
    assert client("flush", timeout=TIMEOUT) == totals(accepted=2, rejected=1)
    assert topic.stored() == [0, 1, 2]

    # Only a refusal of the first attempt proves that nothing is stored.
    for faults in ([respond(403)], [lose_response, respond(403)]):
        proxy.faults = faults
        client("queue", events=topic.events(10))
        client("flush", timeout=TIMEOUT)
    assert reported(client) == {"rejected": 11, "unconfirmed": 10}


def test_what_the_pipeline_drops_is_no_loss(connect, topic):
    client = connect()
    client("queue", events=topic.events(2, level="debug"))
    assert client("close", timeout=TIMEOUT) == totals(accepted=2)
    assert topic.stored() == []


def test_a_full_queue_and_an_early_close_are_reported(connect, proxy, topic):
    client = connect(queue_bytes=1000)
    proxy.faults = [hang]
    client("queue", events=topic.events(2))
    assert client("flush", timeout=0) == totals(pending=2)
    eventually(lambda: proxy.seen)
    queued = client("queue", events=topic.events(100))
    assert 10 < queued < 20
    assert client("flush", timeout=0) == totals(pending=2 + queued, dropped=100 - queued)
    assert client("close", timeout=0) == totals(unconfirmed=2, dropped=100)
    assert reported(client) == {"unconfirmed": 2, "dropped": 100}


def test_what_is_not_a_node_confirms_nothing(connect, node, proxy, topic):
    client = connect()
    for fault in (
        respond(200, "<html>Sign in</html>"),
        respond(200, "{}", {"Content-Type": "application/json"}),
        respond(307, headers={"Location": f"{node.url}/v1/ingest"}),
    ):
        proxy.faults = [fault]
        with pytest.raises(CallError, match="not the answer of a Vigil node"):
            client("send", events=topic.events(1))
    assert topic.stored() == []
