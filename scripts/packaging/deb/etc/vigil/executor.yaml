# What Vigil may do to this host. Every action is off until it has a mode here.
# After an edit, run `vigil-executor check`. To start: systemctl enable --now vigil-executor

#approvals:
#  required: 2
#  approvers:
#    ana: ed25519:KEY
#    ben: ed25519:KEY

#never_block: [10.0.0.0/24]

#actions:
#  block: {mode: simulate, duration: 1h}
