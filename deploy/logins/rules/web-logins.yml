title: An address guesses web passwords
id: web-logins
level: medium
query: source:=web-logins AND src_ip:* AND status:=401
group-by: src_ip
window: 10m
sliding: true
when: count >= 20
