before "vigil query 'paid | stats count() as orders by" 'eventually vigil query paid --exit-empty --url $SHOP'
before "vigil query 'paid | stats count() as orders' " 'stop_node 127.0.0.1:8080'
# The tests' own `vigil` hides the exit status of a partial answer.
edit "vigil query 'paid | stats count() as orders' " "\"\$program\" query 'paid | stats count() as orders' "
