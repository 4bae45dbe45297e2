{ block_with 'input: host'; echo '    sensor: off'; } > vigil.yaml
vigil up
await_output 'job' vigil promql node_memory_MemAvailable_bytes
# The node has looked at the processes once, so the next is new to it.
await_output 'may be missed' curl "http://$VIGIL_HTTP/v1/status"
sleep 321 &
