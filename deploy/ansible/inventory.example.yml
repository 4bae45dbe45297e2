vigil:
  # The first host founds the cluster.
  hosts:
    site-a: {ansible_host: site-a.example.com}
    site-b: {ansible_host: site-b.example.com}
    site-c: {ansible_host: site-c.example.com}
  vars:
    vigil_package: vigil_0.3.0_amd64.deb
    vigil_settings:
      storage: {max_disk: 200GiB}
    # Keep the values in a vault. Make each with `openssl rand -hex 32`, and put vigil_token_ before those of tokens.
    vigil_join_secret: "{{ vault_join_secret }}"
    vigil_admin_password: "{{ vault_admin_password }}"
    vigil_ansible_token: "{{ vault_ansible_token }}"
    vigil_tokens:
      - {name: ingest, role: writer, secret: "{{ vault_ingest_token }}"}
