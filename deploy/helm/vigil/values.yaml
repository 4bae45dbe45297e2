image:
  # Required, such as registry.example.com/vigil.
  repository: ""
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Every replica holds all events. After lowering the number, run `vigil peers remove` for the pods that are gone.
replicas: 3

# Whether the first pod founds a cluster if its volume is empty and no member answers. Turn this off after the
# installation, so that a lost volume during an outage cannot start a second cluster.
allowFounding: true

# The first administrator, and tokens as NAME: ROLE. The chart generates their secrets. An upgrade can add
# tokens; to end one, use `vigil token revoke`.
admin: admin
tokens:
  admin: admin
  ingest: writer
  metrics: operator

# A Secret of your own, with the keys join-secret, admin-password and tokens (lines of NAME ROLE SECRET), and
# token-metrics for the ServiceMonitor. Required where `helm template` renders the chart, as in Argo CD, because the
# generated secrets would change each time.
existingSecret: ""

# The content of vigil.yaml. It is stored in a ConfigMap, so refer to secrets as ${VARIABLE} or ${file:/path}.
settings: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
# An existing service account for the stores, with which kubernetes_sd_configs finds the targets to scrape.
serviceAccountName: ""
# Ports of sources in `settings`, such as {name: syslog, port: 5514, protocol: UDP}.
extraPorts: []

persistence:
  size: 20Gi
  storageClass: ""

# Queries may use a quarter of the memory limit.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 2Gi}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# For all pods, including edge nodes.
podAnnotations: {}

clusterDomain: cluster.local

ingress:
  enabled: false
  className: ""
  host: ""
  path: /
  # The Secret with the certificate. Leave it empty if the controller or a load balancer has one.
  tlsSecret: ""
  # The controller must not buffer streams or limit bodies, and must keep a client on one pod, where its cursors
  # work. These annotations tell that to ingress-nginx.
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: 1g
    nginx.ingress.kubernetes.io/proxy-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"
    nginx.ingress.kubernetes.io/upstream-hash-by: $remote_addr

networkPolicy:
  enabled: true
  # Who may reach the HTTP port and extraPorts; by default, every pod. Only Vigil's pods reach the peer ports.
  # A load balancer outside the cluster is not a pod, and needs an ipBlock here. So may a controller in the host's network.
  clients:
    - namespaceSelector: {}

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}

# An edge node on every Kubernetes node, which reads the logs of its pods. It runs as root, without capabilities,
# and mounts directories of the host, so the namespace must allow privileged pods.
edge:
  enabled: false
  # Edge nodes are restricted members. If you set `existingSecret`, name a second Secret here, whose key join-secret
  # has another value. Otherwise they get the first one, and join as full members.
  existingSecret: ""
  # Set this to false while `image.tag` names release 375b0c6 or an earlier one, which cannot join in that way.
  restricted: true
  # Holds each node's identity, its read positions and up to 3 GiB of events, in NAMESPACE/RELEASE below this path.
  hostPath: /var/lib/vigil-edge
  # Edge nodes inherit formats, pipeline, retention, alerts and web.public_url from `settings`, and the extra
  # variables and volumes. They do not inherit storage.encryption.
  settings:
    sources:
      pods:
        input: file
        paths: ["/var/log/pods/*/*/*.log"]
        kubernetes: true
  resources:
    requests: {cpu: 50m, memory: 256Mi}
    limits: {memory: 768Mi}
  nodeSelector: {kubernetes.io/os: linux}
  tolerations:
    - operator: Exists
