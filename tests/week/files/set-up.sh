# What Ada sets up once for all sites, on her own machine.
# shellcheck shell=bash
vigil user invite ben --role operator >/week/ben.invitation
vigil token create agents --role writer >/week/agents.token
vigil token create observer --role admin >/week/observer.token

echo 'methods: [{via: ntfy, address: ada}]' | vigil oncall contacts save ada -
echo 'methods: [{via: ntfy, address: ben}]' | vigil oncall contacts save ben -
vigil oncall policies save on-call - --activate <<'END'
name: On call
steps:
  - {person: ada, next_step_after: 10m}
  - {person: ben, next_step_after: 10m}
last_resort: {receiver: team}
END

for class in logs metrics traces; do
    vigil placement set "$class" --copies 2
done
vigil archive encrypt --recovery-key /week/recovery.key
