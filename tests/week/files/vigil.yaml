# The settings of the production checklist, with ages that are reached within a week.
data_dir: /var/lib/vigil
http: 0.0.0.0:8080
tls_cert: /etc/vigil/tls.crt
tls_key: /etc/vigil/tls.key

join:
  secret_file: /etc/vigil/join.secret
  url: ["https://site-a.example.org:8080", "https://site-b.example.org:8080", "https://site-c.example.org:8080"]
  founder: site-a

bootstrap:
  admin: ada
  admin_password_file: /etc/vigil/admin.password

retention:
  logs: {age: 30d}
  metrics: {age: 90d}
  traces: {age: 4d}
  findings: {age: 400d}
  free_disk: 10%

archive:
  to: s3://logs/vigil
  endpoint: https://s3.example.org
  region: us-east-1
  after: 1d
  keep_local: 2d
  query: always

backup:
  to: /mnt/backup/vigil
  every: 24h
  keep: 7

storage:
  encryption: {key_file: /etc/vigil/disk.key}

fleet:
  delegate: [secrets, checks, scrape]
  directories: [/var/log]

status_page:
  listen: 0.0.0.0:8443
  tls_cert: /etc/vigil/tls.crt
  tls_key: /etc/vigil/tls.key

checks:
  allow: [10.77.0.0/24]

alerts:
  receivers:
    phones:
      ntfy: {api: "${NTFY_URL}", token: "${NTFY_TOKEN}"}
    team:
      ntfy: {api: "${NTFY_URL}", token: "${NTFY_TOKEN}", topic: team}
  route:
    receiver: team
    routes:
      - match: severity=~"critical|high"
        policy: on-call

scrape:
  scrape_configs:
    - job_name: node
      scrape_interval: 30s
      static_configs:
        - targets: ["${VIGIL_NAME}.example.org:9100"]

# Those of deploy/logins/sources.yaml are appended.
sources:
  relp:
    listen: tcp://127.0.0.1:2514
  postgresql:
    input: file
    paths: [/var/log/postgresql/*.log]
