"""Queries, tails and subscriptions miss nothing, or say so."""

import json
import urllib.request

import pytest

from conftest import CallError, numbers
from proxy import cut_after, lose_response, respond, stream
from support import TIMEOUT

VALUES = {
    "largest": 2**63 - 1,
    "smallest": -(2**63),
    "list": [2**53 + 1, 1],
    "fraction": 0.12345678901234568,
    "message": 'é 😀 \u2028 \n \\" 9007199254740993 \\',
    "_cursor": "a field like any other",
}


def tailed(client, count):
    events = []
    while len(events) < count:
        events += client("next_batch")["events"]
    return events


def test_a_query_reads_all_pages_with_exact_values(connect, topic):
    client = connect()
    client("send", events=topic.events(250, **VALUES))
    for query in (topic.query, f"{topic.query} | sort by (n)"):
        pages = [page["rows"] for page in client("query", query=query)]
        assert [len(rows) for rows in pages] == [100, 100, 50]
        assert sorted(n for rows in pages for n in numbers(rows)) == list(range(250))
        assert {name: pages[0][0][name] for name in VALUES} == VALUES
    with pytest.raises(CallError, match="query_parse: unknown pipe `stast`"):
        client("query", query="* | stast count()")


def test_an_incomplete_result_is_an_error_unless_allowed(connect, node, proxy, topic):
    member = {"node": "site-b", "reason": "not connected", "kind": "of_a_later_release"}
    page = {**node.call("/v1/query", {"q": topic.query}), "complete": False, "missing": [member]}
    proxy.faults = [respond(200, json.dumps(page), {"Content-Type": "application/json"})] * 2
    client = connect()
    with pytest.raises(CallError, match="incomplete: site-b: not connected"):
        client("query", query="*")
    assert client("query", query="*", allow_incomplete=True) == [{"rows": [], "complete": False}]


def test_a_tail_that_is_cut_within_a_batch_repeats_nothing(connect, proxy, topic):
    client = connect()
    client("tail", query=topic.query)
    cursor = client("next_batch")["cursor"]
    topic.store(5, **VALUES)
    proxy.faults = [cut_after(b'"n":3')]
    client("tail", query=topic.query, cursor=cursor)
    events = tailed(client, 5)
    assert numbers(events) == list(range(5))
    assert {name: events[0][name] for name in VALUES} == VALUES


def test_a_tail_fetches_skipped_events_or_reports_them(connect, proxy, topic):
    client = connect()
    client("tail", query=topic.query)
    skip = stream({"_skipped": 3, "_cursor": client("next_batch")["cursor"]})
    topic.store(3)
    proxy.faults = [skip]
    client("tail", query=topic.query)
    assert numbers(client("next_batch")["events"]) == [0, 1, 2]
    proxy.faults = [skip, skip]
    client("tail", query=topic.query)
    assert client("next_batch")["skipped"] == 3


def test_a_subscription_repeats_exactly_what_was_not_acknowledged(connect, node, proxy, topic):
    client = connect()
    client("subscribe", name=topic.name, query=topic.query)
    topic.store(5)
    assert numbers(client("next_delivery")["events"]) == [0, 1, 2, 3, 4]

    client("subscribe", name=topic.name, query=topic.query)
    proxy.faults = [cut_after(b'"n":3')]
    delivery = client("next_delivery")
    assert numbers(delivery["events"]) == [0, 1, 2, 3, 4]
    proxy.faults = [lose_response]
    assert client("acknowledge", delivery=delivery, count=2)
    assert numbers(client("next_delivery")["events"]) == [2, 3, 4]

    headers = {"Authorization": f"Bearer {node.token}"}
    delete = urllib.request.Request(f"{node.url}/v1/subscriptions/{topic.name}", None, headers, method="DELETE")
    urllib.request.urlopen(delete, timeout=TIMEOUT).close()
    with pytest.raises(CallError, match="unknown_subscription"):
        client("next_delivery")


def test_a_subscription_shows_its_gaps(connect, proxy, topic, capfd):
    gap = {"reason": "deleted", "author": "site-b", "events": 12, "message": "12 events have expired"}
    client = connect()
    client("subscribe", name=topic.name, query=topic.query)
    proxy.faults = [stream({"batch": "1", "events": [], "gaps": [gap]})]
    assert client("next_delivery")["gaps"][0].items() >= gap.items()
    assert "gap: 12 events have expired" in capfd.readouterr().err


def test_sender_tail_and_subscription_outlast_a_crash(connect, node, topic):
    client = connect(url=node.url)
    client("tail", query=topic.query)
    client("next_batch")
    client("subscribe", name=topic.name, query=topic.query)
    topic.store(2)
    assert client("acknowledge", delivery=client("next_delivery"))
    topic.store(2, 4)
    unacknowledged = client("next_delivery")
    assert numbers(tailed(client, 4)) == [0, 1, 2, 3]

    with node.crashed():
        client("queue", events=topic.events(4, 6))
        assert client("flush", timeout=0.1)["pending"] == 2
    assert client("close", timeout=TIMEOUT)["accepted"] == 2

    assert numbers(tailed(client, 2)) == [4, 5]
    assert client("acknowledge", delivery=unacknowledged) is False
    events = []
    while len(events) < 4:
        events += client("next_delivery")["events"]
    assert numbers(events) == [2, 3, 4, 5]
