block_with 'free_disk:' | grep -v free_disk > vigil.yaml
start_node
before 'vigil privacy hold place' "echo user.name=eve message=login | vigil ingest - --format logfmt"
