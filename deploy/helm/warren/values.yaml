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

# Kubernetes does not let a StatefulSet change these values.
storage:
  # false runs a single node without a volume, for tests. All data is then deleted with the pod.
  enabled: true
  size: 10Gi
  # The default is the cluster's default storage class.
  className: ''

# A node uses one core for messages; `nodes_per_machine` in `configuration` runs several nodes in each pod.
# The memory alarm blocks publishers at 0.4 of the memory limit.
# Without a memory request, Kubernetes requests the limit. A machine that runs out of memory first evicts pods above
# their request.
resources:
  requests: { cpu: 500m }
  limits: { memory: 2Gi }

auth:
  # A Secret with the keys username, password and cookie. Without it, the chart generates one.
  existingSecret: ''
  # The content of a generated Secret, which applies only to a new cluster. An empty password or cookie is random.
  # `helm template` and Argo CD cannot read a random value back, so they need both values or existingSecret.
  username: admin
  password: ''
  cookie: ''

# TLS for all protocols, the HTTP API and the metrics.
tls:
  enabled: false
  # A Secret with the keys tls.crt and tls.key, and ca.crt for verifyClients and the ServiceMonitor.
  existingSecret: ''
  # Requires a client certificate from ca.crt for every messaging protocol, but not for the HTTP API and the metrics.
  verifyClients: false
  # Keeps the ports without TLS open.
  plainListeners: false

# Certificates between nodes, which otherwise encrypt with the cookie. Stop the cluster (replicas: 0) before you switch.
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

# Keys of rabbitmq.conf, with dots or nested. A value is one line of literal text, a number or a boolean.
configuration:
  # Pod 0 forms a cluster only when every pod has responded that it has none.
  cluster_formation.discovery_retry_limit: unlimited
  cluster_partition_handling: pause_minority

# A Secret whose key rabbitmq.conf has further settings, such as passwords. `configuration` takes precedence.
existingConfigurationSecret: ''

# Erlang terms that override all keys, including those that the chart sets. Set at most one of the two.
advancedConfig:
  # A Secret with the key advanced.config.
  existingSecret: ''
  # The text of the file, which the chart stores in a Secret.
  inline: ''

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

# A cluster with a standby site is two releases, usually in two Kubernetes clusters. See "A standby site" in the manual.
site:
  # The site of this release. Set it in both releases: a release that was installed without it is in the site `default`.
  name: ''
  # Only in the release that joins: the name of the other site, and its nodes, such as rabbit@east-warren-0.east-warren-nodes.
  joinSite: ''
  joinNodes: []
  # With networkPolicy.enabled: the NetworkPolicy peers that are the nodes of the other site.
  networkPeers: []

safeStop:
  # How long a stopping pod waits for quorum queues and streams, and then for mirrored queues, to be safe without it.
  timeoutSeconds: 1800

# With OnDelete, a pod is updated only when you delete it. A partition leaves the pods with lower ordinals unchanged.
updateStrategy:
  type: RollingUpdate
  rollingUpdate: { partition: 0 }

# The timing of the probes. Readiness is an open AMQP port or a running standby, and the other two probes run `ctl ping`.
# readinessProbe.httpGet replaces the check of the port, so that a slow or hung node gets no new clients.
readinessProbe: { periodSeconds: 5 }
livenessProbe: { enabled: true, initialDelaySeconds: 60, periodSeconds: 60, timeoutSeconds: 20, failureThreshold: 3 }
startupProbe: { enabled: false, periodSeconds: 10, timeoutSeconds: 20, failureThreshold: 60 }

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# The Service for clients. Only the type ClusterIP includes the metrics port, which has no authentication.
service:
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []
  # Fixed node ports by port name, such as { amqp: 30672, http-tls: 31671 }. Kubernetes chooses the others.
  nodePorts: {}

# A Service for each pod, with the pod's name and the same ports.
podServices:
  enabled: false
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []
  # For pod 0, pod 1 and so on: further `annotations`, `nodePorts`, and the `advertisedHost` that stream clients
  # connect to. With the type NodePort, a node also advertises its fixed node port for streams.
  byOrdinal: []

# An Ingress for the console and the HTTP API. With tls.enabled, tell the controller to use HTTPS in an annotation.
ingress:
  enabled: false
  className: ''
  annotations: {}
  host: ''
  # Any other path also needs configuration.management.path_prefix.
  path: /
  # A Secret with the certificate that the controller presents.
  tlsSecret: ''

# A CronJob that runs `ctl backup`.
backup:
  enabled: false
  # The PersistentVolumeClaim for the files. It is not part of the release, so it outlives it.
  existingClaim: ''
  schedule: 0 3 * * *
  # The default is the time zone of the control plane.
  timeZone: ''
  # Older files are deleted after a complete backup.
  keep: 7
  # Options of `ctl backup`, such as [--vhost, shop].
  arguments: []
  timeoutSeconds: 21600

# A Job that enables all feature flags once the nodes of both sites are upgraded.
# This cannot be undone: the previous version no longer starts, also after `helm rollback`.
finishUpgrade:
  enabled: false
  # The Job fails if the nodes are not upgraded within this time.
  timeoutSeconds: 86400

# `helm test` checks that all nodes are one cluster without alarms.
test:
  # Also sends messages as a temporary user, which needs the internal authentication backend.
  # This is skipped with tls.verifyClients.
  sendMessages: true
  # With TLS: a name of the Service that is in the certificate. The default is NAME.NAMESPACE.svc.
  host: ''

# The pods of the Jobs and of `helm test`. They share the nodes' image, security context and choice of machines.
jobs:
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }
  podLabels: {}
  podAnnotations: {}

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
initContainers: []
sidecars: []
