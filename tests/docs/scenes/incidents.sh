printf 'alerts: {receivers: {ops: {command: "%s"}}}\n' "$(type -P true)" > vigil.yaml
vigil up
printf 'title: Errors\nid: errors\nquery: level:error\ngroup-by: host\nwindow: 1h\nwhen: count > 0\n' > rule.yml
vigil rules import rule.yml --activate
echo '{"level":"error","host":"web1","message":"disk full"}' | vigil ingest -
eventually first_id alerts
edit INCIDENT "$(first_id alerts)"
edit SILENCE '$(first_id silence)'
