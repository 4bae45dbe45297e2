name: Block password guessing
conditions:
  - rule:in(ssh-logins, web-logins)
workflow:
  - action: {verb: block, target: "{{ labels.src_ip }}", for: 10m, level: automatic, sites: all}
