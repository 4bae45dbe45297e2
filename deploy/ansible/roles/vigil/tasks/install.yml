- name: Copy the package
  ansible.builtin.copy:
    src: "{{ vigil_package }}"
    dest: /var/cache/vigil.deb
    mode: "0644"

- name: Install the package
  ansible.builtin.apt:
    deb: /var/cache/vigil.deb
    # The package must not start or restart the node before its settings are checked.
    policy_rc_d: 101

# The task above skips a package whose version is installed, even if it holds another build.
- name: Check that the installed program is that of the package; another build needs another version
  ansible.builtin.shell: dpkg-deb --fsys-tarfile /var/cache/vigil.deb | tar -xO --wildcards '*usr/bin/vigil' | cmp - /usr/bin/vigil
  changed_when: false

- name: Create the directory for secrets
  ansible.builtin.file:
    path: /etc/vigil/secrets
    state: directory
    group: vigil
    mode: "0750"

- name: Write the secrets
  ansible.builtin.copy:
    dest: /etc/vigil/secrets/{{ item }}
    content: "{{ contents[item] }}"
    group: vigil
    mode: "0640"
  # Only the founder reads the first credentials.
  loop: "{{ ['join-secret', 'ansible.token'] + (['admin-password', 'tokens'] if inventory_hostname == vigil_founder else []) }}"
  vars:
    contents:
      join-secret: "{{ vigil_join_secret }}"
      ansible.token: "{{ vigil_ansible_token }}"
      admin-password: "{{ vigil_admin_password }}"
      tokens: "{{ lookup('ansible.builtin.template', 'tokens.j2') }}"
  no_log: true

- name: Write the settings
  ansible.builtin.template:
    src: vigil.yaml.j2
    dest: /etc/vigil/vigil.yaml
    group: vigil
    mode: "0640"
    validate: vigil config check --env-file /etc/vigil/vigil.env %s
