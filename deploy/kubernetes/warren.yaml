# A three-node cluster with a volume for each node. See packages/docs/kubernetes.md.
# Generated from deploy/helm/warren by: npm run soak -- containers --write-manifest
# Limits voluntary disruptions, such as draining a machine.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "warren"
  labels:
    app.kubernetes.io/name: "warren"
    app.kubernetes.io/instance: "warren"
    app.kubernetes.io/version: "0.9.0-dev"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: "warren"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: "warren"
  labels:
    app.kubernetes.io/name: "warren"
    app.kubernetes.io/instance: "warren"
    app.kubernetes.io/version: "0.9.0-dev"
data:
  enabled_plugins: |
    [rabbitmq_management,rabbitmq_prometheus].
  rabbitmq.conf: |
    cluster_formation.peer_discovery_backend = k8s
    # Pod 0 asks this many pods for an existing cluster. The queues of a definitions file wait for as many nodes.
    cluster_formation.target_cluster_size_hint = 3
    listeners.tcp.default = 5672
    management.tcp.port = 15672
    prometheus.tcp.port = 15692
    cluster_formation.discovery_retry_limit = "unlimited"
    cluster_partition_handling = "pause_minority"
---
# Gives each pod a DNS name. Nodes must resolve each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: warren-nodes
  labels:
    app.kubernetes.io/name: "warren"
    app.kubernetes.io/instance: "warren"
    app.kubernetes.io/version: "0.9.0-dev"
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "warren"
  ports:
    - { name: nodes, port: 25672 }
    - { name: metrics, port: 15692, targetPort: metrics }
---
# The address for clients.
apiVersion: v1
kind: Service
metadata:
  name: "warren"
  labels:
    app.kubernetes.io/name: "warren"
    app.kubernetes.io/instance: "warren"
    app.kubernetes.io/version: "0.9.0-dev"
spec:
  selector:
    app.kubernetes.io/name: "warren"
  type: ClusterIP
  ports:
    - { name: amqp, port: 5672, targetPort: amqp }
    - { name: http, port: 15672, targetPort: http }
    - { name: metrics, port: 15692, targetPort: metrics }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "warren"
  labels:
    app.kubernetes.io/name: "warren"
    app.kubernetes.io/instance: "warren"
    app.kubernetes.io/version: "0.9.0-dev"
spec:
  replicas: 3
  serviceName: warren-nodes
  # After an outage, no pod is ready until a majority is running, so the pods must start in parallel.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: { partition: 0 }
  selector:
    matchLabels:
      app.kubernetes.io/name: "warren"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: warren
      annotations:
        checksum/configuration: 01821892290477c7341b90224dd57100d644032818a39e956c16132ea9b6c53d
        prometheus.io/port: "15692"
        prometheus.io/scheme: http
        prometheus.io/scrape: "true"
    spec:
      # Covers the two waits of preStop, and two minutes for the shutdown.
      terminationGracePeriodSeconds: 3720
      securityContext:
        runAsNonRoot: true
        fsGroup: 999
        runAsGroup: 999
        runAsUser: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # Warren does not use the Kubernetes API.
      automountServiceAccountToken: false
      # Service links would set variables such as WARREN_PORT, named after the Service.
      enableServiceLinks: false
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: "warren"
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: warren
                topologyKey: kubernetes.io/hostname
              weight: 100
      containers:
        - name: warren
          image: "warren:0.9.0-dev"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: RABBITMQ_NODENAME
              value: rabbit@$(POD_NAME).warren-nodes
            - name: RABBITMQ_DEFAULT_PASS
              valueFrom: { secretKeyRef: { name: "warren", key: password } }
            - name: RABBITMQ_DEFAULT_USER
              valueFrom: { secretKeyRef: { name: "warren", key: username } }
            - name: WARREN_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            # Without this label on the pod, the variable is empty and the node has no zone.
            - name: WARREN_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - name: RABBITMQ_ERLANG_COOKIE
              valueFrom: { secretKeyRef: { name: "warren", key: cookie } }
          ports:
            - { name: amqp, containerPort: 5672 }
            - { name: http, containerPort: 15672 }
            - { name: metrics, containerPort: 15692 }
            - { name: nodes, containerPort: 25672 }
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
          # The port is closed while the node waits for its peers, is in maintenance mode, or is paused by a partition.
          readinessProbe:
            tcpSocket: { port: amqp }
            periodSeconds: 5
          # A node that is waiting for its peers responds too, because a restart would not help it.
          livenessProbe:
            exec: { command: [ctl, --silent, ping] }
            failureThreshold: 3
            initialDelaySeconds: 60
            periodSeconds: 60
            timeoutSeconds: 20
          lifecycle:
            # Kubernetes stops the pod even if this hook fails, so the leaders are transferred after a timeout too.
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    for condition in await_online_quorum_plus_one await_online_synchronized_mirror; do
                      ctl --silent --timeout 1800 $condition --unless-all-stop
                    done
                    ctl --silent drain
          volumeMounts:
            - { name: data, mountPath: /var/lib/rabbitmq }
            - { name: configuration, mountPath: /etc/rabbitmq/conf.d/30-kubernetes.conf, subPath: rabbitmq.conf }
            - { name: configuration, mountPath: /etc/rabbitmq/enabled_plugins, subPath: enabled_plugins }
            - { name: temporary, mountPath: /tmp }
      volumes:
        - name: configuration
          configMap: { name: "warren" }
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: "10Gi" } }
