title: An address guesses SSH passwords
id: ssh-logins
level: medium
query: source:=ssh-logins AND src_ip:*
group-by: src_ip
window: 10m
sliding: true
when: count >= 5
