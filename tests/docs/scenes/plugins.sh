block_with 'import json' > redact.py
cmp redact.py "$tests/../../plugins/examples/python/redact.py"
block_with 'plugin: redact' > vigil.yaml
