title: An IPv6 network guesses SSH passwords
id: ssh-networks
description: One machine usually has a whole /64, and can take a new address for each guess.
level: medium
query: source:=ssh-logins AND src_net:*
group-by: src_net
window: 10m
sliding: true
when: different src_ip >= 5
