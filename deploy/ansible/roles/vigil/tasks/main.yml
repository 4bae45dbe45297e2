- name: Check the variables
  ansible.builtin.assert:
    quiet: true
    that:
      - vigil_package is defined
      - vigil_admin_password is defined
      - vigil_join_secret | default('') | length >= 32
      - vigil_ansible_token | default('') is match('(vigil_token_)?[A-Za-z0-9]{32,}$')
      - inventory_hostname in vigil_members

- name: Check the cluster before anything changes
  ansible.builtin.import_tasks: check_peers.yml
  when: not ansible_check_mode

- name: Install the package and the settings
  ansible.builtin.import_tasks: install.yml

- name: Restart the node if needed, and check it
  ansible.builtin.import_tasks: activate.yml
  when: not ansible_check_mode
