# Settings of the service. `vigil config init` prints all settings with their defaults.
# `systemctl reload vigil` applies sources, pipelines, alerts and retention. Other changes need a restart.

# The service may write only here. Allow another directory with ReadWritePaths= in `systemctl edit vigil`.
data_dir: /var/lib/vigil

# By default only this machine reaches the node. To serve others:
#http: 0.0.0.0:8080
#tls: true

# To join a cluster at the next start, with a ticket from `vigil invite --output FILE`:
#join:
#  ticket_file: /etc/vigil/ticket

#sources:
#  host:
#    input: host
#  syslog:
#    listen: [udp://127.0.0.1:5514, tcp://127.0.0.1:5514]
#  netflow:
#    listen: [udp://127.0.0.1:2055]
