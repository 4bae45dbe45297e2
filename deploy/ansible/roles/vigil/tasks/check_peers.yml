# Restarting a healthy node while another one is down would take two away at once. A node that does not answer has
# nothing to lose, so its own failure does not stop the play.
- name: Ask the running node about its peers
  ansible.builtin.command: vigil peers --json
  environment: "{{ vigil_local_client }}"
  register: vigil_peers_before
  changed_when: false
  failed_when: false

- name: Check that no other member of this play is down
  ansible.builtin.assert:
    quiet: true
    that: not down
    fail_msg: "{{ down | join(', ') }} must be repaired first; run the play with --limit={{ down | join(',') }}"
  vars:
    down: >-
      {{ (vigil_peers_before.stdout | from_json).peers | selectattr('name', 'in', ansible_play_hosts_all)
         | selectattr('state', 'eq', 'offline') | map(attribute='name') | list }}
  when: vigil_peers_before.rc == 0
