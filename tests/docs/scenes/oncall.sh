printf 'alerts:\n  receivers:\n' > vigil.yaml
for name in ana ben bo cy di eli ops; do printf '    %s: {command: "%s"}\n' "$name" "$(type -P true)" >> vigil.yaml; done
start_node

# The preview shows Ana, whoever the rotation has on call today.
put_ana_on_call() {
    echo '{zone: UTC, layers: [{start: "2020-01-01T00:00", people: [ana]}]}' | vigil documents schedules save primary -
}
before 'cat > payments.yaml' put_ana_on_call
before 'vigil documents receivers save phones' 'use_token; vigil user invite ana --role operator'
