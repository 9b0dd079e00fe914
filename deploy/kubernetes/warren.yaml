# A cluster of three nodes, each with a disk of its own: packages/docs/containers.md has the steps.
apiVersion: v1
kind: ConfigMap
metadata:
  name: warren
  labels: { app.kubernetes.io/name: warren }
data:
  rabbitmq.conf: |
    # The pod with the number 0 founds the cluster, the others join it. One that has lost its disk looks for the others
    # for a minute before it founds a cluster.
    cluster_formation.peer_discovery_backend = k8s
    cluster_formation.discovery_retry_limit = 120
    cluster_partition_handling = pause_minority
---
# Gives each pod its name: warren-0.warren-nodes. Nodes find each other before they are ready.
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
---
# Upgrades and drained machines take one node at a time.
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
  # After an outage a majority has to be up before any of them is ready.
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
      # Kubernetes would set WARREN_PORT and others, after the service.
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            # Publishers are blocked at 0.4 of it.
            limits: { memory: 2Gi }
          # Open while the node serves clients: not while it waits for the others, is drained, or has lost the majority.
          readinessProbe:
            tcpSocket: { port: amqp }
            periodSeconds: 5
          # Answered also by a node that waits for the others. A new process would not help that one.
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
