# A handler would be forgotten if the play failed before it ran. The fingerprint of what the node was last started with
# makes the next run finish the job.
- name: Take the fingerprint of the installed files
  ansible.builtin.shell: cat /var/cache/vigil.deb /etc/vigil/vigil.yaml /etc/vigil/vigil.env /etc/vigil/secrets/* | sha256sum
  register: vigil_installed
  changed_when: false

- name: Compare it with that of the last start
  ansible.builtin.copy: &fingerprint
    dest: /etc/vigil/started.sha256
    content: "{{ vigil_installed.stdout }}"
    mode: "0600"
  check_mode: true
  register: vigil_fingerprint

- name: Check the settings with the installed program
  ansible.builtin.command: vigil config check --env-file /etc/vigil/vigil.env /etc/vigil/vigil.yaml
  changed_when: false
  when: vigil_fingerprint is changed

- name: Start or restart the node
  ansible.builtin.systemd:
    name: vigil
    enabled: true
    daemon_reload: "{{ vigil_fingerprint is changed }}"
    state: "{{ 'restarted' if vigil_fingerprint is changed else 'started' }}"

- name: Check the node
  environment: "{{ vigil_local_client }}"
  block:
    - name: Wait until the node is ready
      ansible.builtin.command: vigil health --wait {{ vigil_wait_seconds }}s
      changed_when: false

    - name: Wait until it reaches every member of this play
      ansible.builtin.command: vigil peers --json
      register: vigil_peers
      changed_when: false
      until: >-
        vigil_peers.rc == 0 and not (vigil_peers.stdout | from_json).peers
        | selectattr('name', 'in', ansible_play_hosts_all) | selectattr('state', 'eq', 'offline') | list
      delay: 2
      retries: "{{ vigil_wait_seconds | int // 2 }}"

    - name: Wait until it has caught up
      ansible.builtin.command: vigil sync --wait --timeout {{ vigil_wait_seconds }}s
      register: vigil_sync
      changed_when: false
      # The member that holds some events may not be linked again yet.
      until: vigil_sync.rc == 0 or 'no_holder' not in vigil_sync.stderr
      delay: 2
      retries: "{{ vigil_wait_seconds | int // 2 }}"

- name: Record the fingerprint
  ansible.builtin.copy: *fingerprint
