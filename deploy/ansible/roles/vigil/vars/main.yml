# The environment in which `vigil` commands reach the node of their own host.
vigil_local_client:
  # A node with HTTPS still accepts plain HTTP from its own machine.
  VIGIL_URL: http://127.0.0.1:{{ vigil_http_port }}
  VIGIL_TOKEN_FILE: /etc/vigil/secrets/ansible.token
