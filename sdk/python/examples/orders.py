"""Sends orders to the node at VIGIL_URL, and reads them back by a query, a tail and a subscription."""

import os

from vigil.client import Client

client = Client(os.environ["VIGIL_URL"], token=os.environ.get("VIGIL_TOKEN"))

with client.sender() as sender:
    for order in (1, 2, 3):
        sender.send({"service": "shop", "message": "order placed", "order": order})
print("sent", sender.totals.accepted)

for page in client.query("service:shop order:>1 | sort by (order)", start="-1h"):
    for row in page["rows"]:
        print("found order", row["order"])

for batch in client.tail("service:shop", since="5m"):
    print("tailed", len(batch.events))
    break

subscription = client.subscribe("billing", "service:shop", from_start=True)
billed = 0
for delivery in subscription:
    billed += len(delivery["events"])
    subscription.acknowledge(delivery)
    if billed >= 3:
        break
print("billed", billed)
