# Add this to vigil.yaml on every host. Name only files that the host has, because the node warns of missing ones.
sources:
  ssh-logins:
    input: file
    paths: [/var/log/auth.log]           # on Red Hat: /var/log/secure
    format: custom
    # The client chooses the user name, and can put anything into it. Only the address at the end of the line is real.
    # `src_net` is the first half of an IPv6 address, such as 2001:db8:1:2:
    pattern: '^(?P<timestamp>\w{3} [ \d]\d [\d:]{8}|\d{4}-\S+) (?P<host>\S+) sshd(?:-session)?\[\d+\]: (?P<message>(?:message repeated \d+ times: \[ )?(?:Failed (?:password|keyboard-interactive/pam) for|Invalid user) .* from (?P<src_ip>(?P<src_net>(?:[0-9a-f]{1,4}:){1,4})?[0-9a-f.:]+) port \d+(?: ssh2)?\]?)$'
  web-logins:
    input: file
    paths: [/var/log/nginx/access.log]   # for Apache: /var/log/apache2/access.log
    format: custom
    pattern: '^(?P<src_ip>[0-9a-f.:]+) \S+ [^"]* \[(?P<timestamp>[^\[\]"]+)\] "(?P<message>(?:[^"\\]|\\.)*)" (?P<status>\d{3}) .*$'
