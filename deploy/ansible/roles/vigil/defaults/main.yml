# Required, and without defaults:
#   vigil_package         the .deb, as a file on the controller
#   vigil_join_secret     at least 32 random characters; whoever has it can join
#   vigil_admin_password  the first password of vigil_admin
#   vigil_ansible_token   the secret of the token `ansible`, with which the role checks replication

vigil_admin: admin
# Further tokens, each with name, role and secret.
vigil_tokens: []

# The members' inventory names, which become their node names.
vigil_members: "{{ groups['vigil'] }}"
vigil_founder: "{{ vigil_members | first }}"
# A host may set vigil_address if its peers do not reach it at its ansible_host.

vigil_http_port: 8080
# This UDP port and the next one must be open between the members.
vigil_peer_port: 7701

# Merged into vigil.yaml. Without tls_cert and tls_key, a node serves HTTPS with a certificate of its own.
vigil_settings: {}

# How long a node may take to become ready, to reach its peers, and to catch up.
vigil_wait_seconds: 600
