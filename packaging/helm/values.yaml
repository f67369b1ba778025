# example.yaml has the values that you must set. The pods are named after the release: RELEASE-0, RELEASE-1 and so on.
# Each has a Service with the same name. In URLs, options and containers you can use $(POD_NAME) and $(POD_INDEX).

# The image of op-conductor, with its tag.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# 3 or 5. Changing it restarts no pod.
replicas: 3

# No chain runs yet, so the new cluster starts it without "conductorctl resume".
startActive: false

# Flags of op-conductor (docs/configuration.md). They replace those that the chart sets.
options:
  healthcheck.interval: 1
  healthcheck.unsafe-interval: 10
  healthcheck.min-peer-count: 1

# Give each a container that runs in the pod, or a URL such as http://op-node-$(POD_INDEX):9545. The chart names the
# containers and tells op-node's to obey the conductor. A startupProbe in them would delay the conductor.
opNode:
  url: http://127.0.0.1:9545
  container: {}
execution:
  url: http://127.0.0.1:8545
  container: {}
# For these containers. The ports are added to each pod's Service.
volumes: []
volumeClaimTemplates: []
ports: []

# The HTTP or HTTPS URL of an L1 node (--l1.rpc), with which the conductors prove reorgs. If it holds a key, name a Secret
# that has it as l1-rpc instead. Without either, it is the URL in --l1=URL or OP_NODE_L1_ETH_RPC of opNode.container, if
# that is written out and not a WebSocket. The URL "none" turns this off.
l1Url: ""
l1Secret: ""

# Each block is written here before it is acknowledged, and kept until it is safe or space gets short. Use a fast class,
# not a network file system.
storage:
  className: ""
  size: 10Gi

# A Secret with ca.crt, and with POD.crt and POD.key for each pod.
tlsSecret: ""
# A Secret with jwt.hex, and with node-token for op-node's container.
tokenSecret: ""

resources:
  requests: {cpu: 500m, memory: 256Mi}
  limits: {memory: 1Gi}

# No two pods run on nodes that have the same value of this label. If empty, they may share a node.
spreadBy: kubernetes.io/hostname
nodeAffinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}

# How long a pod must have been ready before an update takes the next one away.
minReadySeconds: 5
# For the handover, and then for op-node and the execution client to stop.
terminationGracePeriodSeconds: 90
# Lets a drain take only one pod at a time.
disruptionBudget: true

# Lets the pods reach each other, and shuts out everybody else who is not named here.
networkPolicy:
  enabled: false
  # For example op-batcher: [{podSelector: {matchLabels: {app: op-batcher}}}]. Name op-nodes outside the pods, too.
  rpcFrom: []
  metricsFrom: []
  # More rules, such as for op-node's gossip.
  ingress: []

monitoring:
  # These two need the Prometheus Operator. The alerts cover all clusters, so turn them on in one release only.
  serviceMonitor: false
  alerts: false
  # A ConfigMap for Grafana's sidecar.
  dashboard: false
  # The labels that your Prometheus selects.
  labels: {}
