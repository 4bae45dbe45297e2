# The node's own collector stands in for Splunk.
printf 'forwarders: {splunk: {to: hec, url: "http://%s"}}\n' "$VIGIL_HTTP" > vigil.yaml
vigil up
