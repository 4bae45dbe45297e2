title: A host has gone silent
id: host-silent
level: high
query: heartbeat
group-by: host
window: 5m
when: count < 1
remember: 7d
