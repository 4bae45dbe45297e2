# The collector of another node stands in for Splunk.
splunk=http://splunk.example.com:8088
vigil up --data-dir splunk --http "${splunk#*//}" --listen 127.0.0.1:7703
printf 'forwarders: {splunk: {to: hec, url: "%s"}}\n' "$splunk" > berlin.yaml
VIGIL_CONFIG=berlin.yaml start_node berlin-1
edit 'vigil forwarders'$'\n' 'vigil forwarders | sed s/http:/https:/'$'\n'
