# Installs or upgrades the hosts of the group `vigil`, one at a time, and stops at the first that fails.
- name: Deploy Vigil
  hosts: vigil
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  roles: [vigil]
