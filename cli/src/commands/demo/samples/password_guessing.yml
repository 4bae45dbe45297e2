title: Somebody guesses SSH passwords
id: password-guessing
description: One address fails to sign in many times. In the demo, it returns every 55 minutes.
level: medium
query: service:=sshd AND "failed password"
group-by: [host, source.ip]
window: 1m
when: count >= 10
