# packages/docs/kubernetes.md explains these values. An unknown key is an error.

# The name of all objects. The default is the release name, followed by -warren unless it contains that word.
# It is part of every node name, so it cannot change after the installation.
fullnameOverride: ''

# Lower this by one at a time, and follow "Scaling down" in the manual. 0 stops the cluster and keeps its data.
replicas: 3

image:
  repository: warren
  # The default is the chart's appVersion.
  tag: ''
  digest: ''
  pullPolicy: IfNotPresent
  pullSecrets: []

# Kubernetes does not let a StatefulSet change these two values.
storage:
  size: 10Gi
  # The default is the cluster's default storage class.
  className: ''

# A node uses one core for messages. The memory alarm blocks publishers at 0.4 of the memory limit.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 2Gi }

auth:
  # A Secret with the keys username, password and cookie. Without it, the chart generates one.
  # Required with `helm template` and Argo CD, which cannot read a generated Secret back.
  existingSecret: ''
  # The administrator's name in a generated Secret.
  username: admin

# TLS for all protocols, the HTTP API and the metrics.
tls:
  enabled: false
  # A Secret with the keys tls.crt and tls.key, and ca.crt for verifyClients and the ServiceMonitor.
  existingSecret: ''
  # Requires a client certificate from ca.crt for every messaging protocol, but not for the HTTP API and the metrics.
  verifyClients: false
  # Keeps the ports without TLS open.
  plainListeners: false

# TLS between nodes. Stop the cluster (replicas: 0) before you switch it on or off.
interNodeTls:
  enabled: false
  # A Secret with the keys tls.crt, tls.key and ca.crt. The certificate must name every pod, as in warren-0.warren-nodes.
  existingSecret: ''

# AMQP 0-9-1 and AMQP 1.0 are always enabled.
protocols:
  mqtt: false
  stomp: false
  stream: false
  webAmqp: false
  webMqtt: false
  webStomp: false

# Further entries of enabled_plugins, such as rabbitmq_event_exchange.
extraPlugins: []

# Keys of rabbitmq.conf. A value is one line of literal text, a number or a boolean.
configuration:
  # Pod 0 forms the cluster. If it has lost its volume, it first looks for the existing cluster for a minute.
  cluster_formation.discovery_retry_limit: 120
  cluster_partition_handling: pause_minority

# A Secret whose key rabbitmq.conf has further settings, such as passwords. `configuration` takes precedence.
existingConfigurationSecret: ''

# Definitions that every node imports when it starts. Set at most one of the two.
definitions:
  # A Secret with the key definitions.json.
  existingSecret: ''
  # The content of a definitions file, which the chart stores in a Secret.
  inline: {}

# How the scheduler spreads the pods: preferred, required or none.
spread:
  zones: preferred
  machines: preferred

# How a node learns its zone, so that it can spread the replicas of each queue.
zone:
  # A label of the pod. Kubernetes 1.35 and later copy this one from the pod's machine.
  podLabel: topology.kubernetes.io/zone
  # For older clusters: the zone of pod 0, pod 1 and so on. Replaces podLabel.
  byOrdinal: []

safeStop:
  # How long a stopping pod waits for quorum queues and streams, and then for mirrored queues, to be safe without it.
  timeoutSeconds: 1800

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# The Service for clients. Only the type ClusterIP includes the metrics port, which has no authentication.
service:
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []

# Denies all traffic except between the nodes, to DNS, and as listed here. An empty list admits nobody.
networkPolicy:
  enabled: false
  # NetworkPolicy peers that may use the messaging protocols, the HTTP API and the metrics.
  clients: []
  management: []
  metrics: []
  # NetworkPolicy egress rules for shovels, federation, authentication backends and tracing.
  egress: []

# These objects need the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}
  interval: 30s
  # With TLS: a name in the certificate. The default is NAME.NAMESPACE.svc.
  serverName: ''
prometheusRule:
  enabled: false
  labels: {}

# Set these to null where the platform assigns the ids, as OpenShift does.
podSecurityContext:
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999

# These values go into the pod as they are.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
nodeAffinity: {}
tolerations: []
priorityClassName: ''
serviceAccountName: ''
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
