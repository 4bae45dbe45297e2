image:
  # Required, such as registry.example.com/vigil.
  repository: ""
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Scores events with ONNX models. It appends -models to the image's tag, and defines the plugin `models`. If
# `settings` has a `pipeline`, end that with {plugin: models} yourself.
models:
  enabled: false

# Every replica holds all events.
replicas: 3

# Before an upgrade lowers `replicas`, a Job has the departing members hand over their events, and removes them from the
# cluster. If that fails, so does the upgrade, and all pods and volumes stay.
scaleDown:
  # Turn this off while `image.tag` names release 0.1.2 or an earlier one, and run `vigil peers remove` yourself.
  drain: true
  # The key in the Secret that holds a token with the admin role.
  tokenKey: token-admin
  # The previous number of replicas. Set it where `helm template` renders the chart, as in Argo CD.
  from: 0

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
# token-metrics for the ServiceMonitor and token-admin for scaling down. Required where `helm template` renders the
# chart, as in Argo CD, because the generated secrets would change each time.
existingSecret: ""

# The content of vigil.yaml. It is stored in a ConfigMap, so refer to secrets as ${VARIABLE} or ${file:/path}.
settings: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
# An existing service account for the stores, with which kubernetes_sd_configs finds the targets to scrape.
serviceAccountName: ""
# Ports of sources in `settings`, such as {name: syslog, port: 5514, protocol: UDP}. For `devices`, an entry may
# also have an externalPort, such as 514, and a fixed nodePort.
extraPorts: []

# Publishes extraPorts to routers and other senders outside the cluster, and keeps their addresses.
devices:
  enabled: false
  # Required: the networks of the senders, such as 192.0.2.0/24. The load balancer and the network policy admit them.
  networks: []
  # LoadBalancer or NodePort. A node port answers only on the Kubernetes nodes that run a replica.
  type: LoadBalancer
  # Set this to None for a load balancer that refuses affinity, as the one built into Kubernetes for AWS does.
  sessionAffinity: ClientIP
  loadBalancerClass: ""
  annotations: {}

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

# Signing in with a passkey and setting up a second factor take two requests to one pod, so `httpRoute` and `ingress`
# send those paths to this replica. Name another while it is down, or -1 if the controller keeps clients on one pod.
signInReplica: 0

# Publishes the HTTP port through a Gateway of the Gateway API, whose listener must have the certificate.
httpRoute:
  enabled: false
  # Such as {name: public, namespace: gateways, sectionName: https}.
  parentRefs: []
  host: ""
  path: /
  annotations: {}
  # Set this to false for a gateway that does not support the timeouts of routes.
  disableTimeout: true

# The same through any Ingress controller.
ingress:
  enabled: false
  className: ""
  host: ""
  path: /
  # The Secret with the certificate. Leave it empty if the controller or a load balancer has one.
  tlsSecret: ""
  # The controller must not buffer streams or limit bodies. These annotations tell that to the retired ingress-nginx,
  # for releases that still use it. Other controllers do not need them.
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: 1g
    nginx.ingress.kubernetes.io/proxy-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-read-timeout: "3600"

networkPolicy:
  enabled: true
  # Who may reach the HTTP port and extraPorts; by default, every pod. Only Vigil's pods reach the peer ports.
  # An HTTP load balancer outside the cluster is not a pod, and needs an ipBlock here. So may a controller in the host's network.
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
  # Set this to false while `image.tag` names release 0.1.2 or an earlier one, which cannot join in that way.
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
