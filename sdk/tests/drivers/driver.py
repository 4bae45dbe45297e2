"""Calls the Python client for each command on standard input. See ``Driver`` in conftest.py."""

import json
import sys

from vigil.client import Client, ClientError


def connect(command):
    global client, sender
    options = {"timeout": command["timeout"], "retry_for": command["retry_for"]}
    client = Client(command["url"], token=command["token"], ca_file=command["ca_file"], **options)
    sender = client.sender(queue_bytes=command["queue_bytes"], linger=command["linger"], on_loss=losses.append)


def query(command):
    pages = client.query(command["query"], page_size=100, allow_incomplete=command.get("allow_incomplete", False))
    return [{"rows": page["rows"], "complete": page["complete"]} for page in pages]


def open_tail(command):
    global tail
    tail = client.tail(command["query"], cursor=command.get("cursor"))


def subscribe(command):
    global subscription, deliveries
    subscription = client.subscribe(command["name"], command["query"], batch_size=100, lease="10m")
    deliveries = iter(subscription)


losses = []
CALLS = {
    "connect": connect,
    "send": lambda command: client.send(command["events"])["accepted"],
    "queue": lambda command: sum(sender.send(event) for event in command["events"]),
    "flush": lambda command: sender.flush(command["timeout"])._asdict(),
    "close": lambda command: sender.close(command["timeout"])._asdict(),
    "losses": lambda _: losses,
    "query": query,
    "tail": open_tail,
    "next_batch": lambda _: next(tail)._asdict(),
    "subscribe": subscribe,
    "next_delivery": lambda _: next(deliveries),
    "acknowledge": lambda command: subscription.acknowledge(command["delivery"], command.get("count")),
}

for line in sys.stdin:
    command = json.loads(line)
    try:
        answer = {"result": CALLS[command["call"]](command)}
    except (ClientError, ValueError) as error:
        answer = {"error": str(error)}
    print(json.dumps(answer), flush=True)
