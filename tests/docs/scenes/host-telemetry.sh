{ block_with 'input: host'; echo '    sensor: off'; } > vigil.yaml
vigil up
eventually prints 'job' vigil promql node_memory_MemAvailable_bytes
# The node has looked at the processes once, so the next is new to it.
eventually prints 'may be missed' curl "http://$VIGIL_HTTP/v1/status"
# nothing happens: this is the process that the page looks for, and nobody waits for it.
sleep 321 &
