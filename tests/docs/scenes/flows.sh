block_with '  netflow:' > vigil.yaml
vigil up
# One exporter skips 40 flows of NetFlow v5. Another sends flows of v9 without their template.
python3 - 127.0.0.1:2055 <<'END'
import socket, struct, sys, time

host, port = sys.argv[1].split(":")
node, now = (host, int(port)), int(time.time())
first, second = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
for sequence, source, size in [(0, "192.0.2.7", 18675), (1, "10.0.0.50", 894), (42, "10.0.0.49", 888)]:
    header = struct.pack("!HH4xI4xI4x", 5, 1, now, sequence)
    flow = struct.pack("!4s12xII24x", socket.inet_aton(source), 1, size)
    first.sendto(header + flow, node)
second.sendto(struct.pack("!HH4xI8xHHI", 9, 1, now, 256, 8, 1500), node)
END
