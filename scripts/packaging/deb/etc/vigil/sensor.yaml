# What vigil-sensor watches for the node's input `host`. The node cannot change it.
# After an edit, run `vigil-sensor check` and restart it. To start: systemctl enable --now vigil-sensor

#collect: [processes, ports, connections, files, logins]

watch:
  - /etc
  - /root/.ssh
  - /usr/local/bin
  - /usr/local/sbin
  - /var/spool/cron

#ignore: ['*.swp']
