# A three-node cluster with a volume for each node. See packages/docs/containers.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: warren
  labels: { app.kubernetes.io/name: warren }
data:
  rabbitmq.conf: |
    # Pod 0 forms the cluster, and the others join it. If pod 0 has lost its volume, it looks for the existing cluster
    # for a minute before it forms a new one.
    cluster_formation.peer_discovery_backend = k8s
    cluster_formation.discovery_retry_limit = 120
    cluster_partition_handling = pause_minority
  # Add rabbitmq_mqtt, rabbitmq_stomp, rabbitmq_stream, rabbitmq_web_amqp, rabbitmq_web_mqtt or rabbitmq_web_stomp to
  # open their ports.
  enabled_plugins: |
    [rabbitmq_management,rabbitmq_prometheus].
---
# Gives each pod a DNS name such as warren-0.warren-nodes. Nodes must resolve each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: warren-nodes
  labels: { app.kubernetes.io/name: warren }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: warren }
  ports:
    - { name: nodes, port: 25672 }
---
# For clients: amqp://warren.
apiVersion: v1
kind: Service
metadata:
  name: warren
  labels: { app.kubernetes.io/name: warren }
spec:
  selector: { app.kubernetes.io/name: warren }
  ports:
    - { name: amqp, port: 5672, targetPort: amqp }
    - { name: http, port: 15672, targetPort: http }
    - { name: metrics, port: 15692, targetPort: metrics }
    - { name: mqtt, port: 1883, targetPort: mqtt }
    - { name: stomp, port: 61613, targetPort: stomp }
    - { name: stream, port: 5552, targetPort: stream }
    - { name: web-amqp, port: 15678, targetPort: web-amqp }
    - { name: web-mqtt, port: 15675, targetPort: web-mqtt }
    - { name: web-stomp, port: 15674, targetPort: web-stomp }
---
# Voluntary disruptions, such as draining a machine, evict one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: warren
  labels: { app.kubernetes.io/name: warren }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: warren }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: warren
  labels: { app.kubernetes.io/name: warren }
spec:
  replicas: 3
  serviceName: warren-nodes
  # After an outage, no pod is ready until a majority is running, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: warren }
  template:
    metadata:
      labels: { app.kubernetes.io/name: warren }
      annotations: { prometheus.io/scrape: 'true', prometheus.io/port: '15692' }
    spec:
      # Covers the two waits of preStop, in which replicas on the other nodes catch up.
      terminationGracePeriodSeconds: 1080
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: warren }
      # Service links would set variables such as WARREN_PORT, named after the Service.
      enableServiceLinks: false
      containers:
        - name: warren
          image: warren
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: RABBITMQ_NODENAME
              value: rabbit@$(POD_NAME).warren-nodes
            - name: RABBITMQ_ERLANG_COOKIE
              valueFrom: { secretKeyRef: { name: warren, key: cookie } }
            - name: RABBITMQ_DEFAULT_USER
              valueFrom: { secretKeyRef: { name: warren, key: username } }
            - name: RABBITMQ_DEFAULT_PASS
              valueFrom: { secretKeyRef: { name: warren, key: password } }
          ports:
            - { name: amqp, containerPort: 5672 }
            - { name: http, containerPort: 15672 }
            - { name: metrics, containerPort: 15692 }
            - { name: nodes, containerPort: 25672 }
            - { name: mqtt, containerPort: 1883 }
            - { name: stomp, containerPort: 61613 }
            - { name: stream, containerPort: 5552 }
            - { name: web-amqp, containerPort: 15678 }
            - { name: web-mqtt, containerPort: 15675 }
            - { name: web-stomp, containerPort: 15674 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            # The memory alarm blocks publishers at 0.4 of this limit.
            limits: { memory: 2Gi }
          # The port is closed while the node waits for its peers, is in maintenance mode, or is paused by a partition.
          readinessProbe:
            tcpSocket: { port: amqp }
            periodSeconds: 5
          # A node that is waiting for its peers responds too, because a restart would not help it.
          livenessProbe:
            exec: { command: [ctl, --silent, ping] }
            initialDelaySeconds: 60
            periodSeconds: 60
            timeoutSeconds: 20
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - >-
                    ctl --silent --timeout 480 await_online_quorum_plus_one;
                    ctl --silent --timeout 480 await_online_synchronized_mirror;
                    ctl --silent drain
          volumeMounts:
            - { name: data, mountPath: /var/lib/rabbitmq }
            - { name: configuration, mountPath: /etc/rabbitmq/rabbitmq.conf, subPath: rabbitmq.conf }
            - { name: configuration, mountPath: /etc/rabbitmq/enabled_plugins, subPath: enabled_plugins }
            - { name: temporary, mountPath: /tmp }
      volumes:
        - name: configuration
          configMap: { name: warren }
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
