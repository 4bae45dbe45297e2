block_with 'import json' > redact.py
cmp redact.py "$tests/../../ingest/plugins/examples/python/redact.py"
block_with 'plugin: redact' > vigil.yaml
