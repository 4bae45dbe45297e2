title: Payments are failing
id: payments-fail
description: The payment provider times out, so customers cannot place orders. In the demo, this recurs every 25 minutes.
level: critical
query: service:=payments AND level:error
group-by: site
window: 1m
when: count >= 5
