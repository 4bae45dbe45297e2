printf 'alerts:\n  receivers:\n' > vigil.yaml
for name in ana ben cy ops; do printf '    %s: {command: "%s"}\n' "$name" "$(type -P true)" >> vigil.yaml; done
start_node
echo '{zone: UTC, layers: [{start: "2020-01-01T00:00", people: [ana]}]}' > primary.yaml
vigil documents schedules save primary primary.yaml
