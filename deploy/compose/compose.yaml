# Three nodes that form one cluster:
#
#   ./create-secrets
#   IMAGE=registry.example.com/vigil:0.3.0 docker compose up --detach --wait
#
# Then sign in at http://localhost:8080 as `admin`, with the password in secrets/admin-password.
name: vigil

x-settings: &settings
  VIGIL_HTTP: 0.0.0.0:8080
  # The ports are published on loopback only. Put a proxy with HTTPS in front of them for other machines.
  VIGIL_INSECURE_HTTP: "true"
  VIGIL_JOIN__SECRET_FILE: /run/secrets/join-secret
  VIGIL_JOIN__URL: http://vigil-1:8080,http://vigil-2:8080,http://vigil-3:8080
  VIGIL_JOIN__FOUNDER: vigil-1
  VIGIL_BOOTSTRAP__ADMIN: admin
  VIGIL_BOOTSTRAP__ADMIN_PASSWORD_FILE: /run/secrets/admin-password
  VIGIL_BOOTSTRAP__TOKENS_FILE: /run/secrets/tokens

x-node: &node
  image: ${IMAGE:?set IMAGE to the image of Vigil}
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges:true]
  secrets: [join-secret, admin-password, tokens]
  healthcheck:
    test: [CMD, /usr/bin/vigil, health]
    interval: 10s
    start_period: 2m

# Each node advertises its service name, because a container's address changes.
services:
  vigil-1:
    <<: *node
    environment: {<<: *settings, VIGIL_NAME: vigil-1, VIGIL_PEERS__ADVERTISE: "vigil-1:7701"}
    ports: ["127.0.0.1:8080:8080"]
    volumes: [data-1:/var/lib/vigil]
  vigil-2:
    <<: *node
    environment: {<<: *settings, VIGIL_NAME: vigil-2, VIGIL_PEERS__ADVERTISE: "vigil-2:7701"}
    ports: ["127.0.0.1:8081:8080"]
    volumes: [data-2:/var/lib/vigil]
  vigil-3:
    <<: *node
    environment: {<<: *settings, VIGIL_NAME: vigil-3, VIGIL_PEERS__ADVERTISE: "vigil-3:7701"}
    ports: ["127.0.0.1:8082:8080"]
    volumes: [data-3:/var/lib/vigil]

volumes:
  data-1:
  data-2:
  data-3:

secrets:
  join-secret: {file: secrets/join-secret}
  admin-password: {file: secrets/admin-password}
  tokens: {file: secrets/tokens}
