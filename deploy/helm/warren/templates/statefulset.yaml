{{- $name := include "warren.name" . -}}
{{- $ports := include "warren.ports" . | fromYamlArray -}}
{{- $definitions := include "warren.definitionsSecret" . -}}
{{- $advanced := include "warren.advancedSecret" . -}}
{{- $waitSeconds := int .Values.safeStop.timeoutSeconds -}}
{{- /*
The checksum restarts the pods when their files change. It omits the number of replicas, because Kubernetes would
restart one pod while it removes another.
*/ -}}
{{- $files := regexReplaceAll `target_cluster_size_hint = \d+` (include "warren.files" .) "" -}}
{{- $annotations := dict "checksum/configuration" (print $files (toJson .Values.definitions.inline) .Values.advancedConfig.inline | sha256sum) -}}
{{- if not .Values.serviceMonitor.enabled -}}
{{- $_ := set $annotations "prometheus.io/scrape" "true" -}}
{{- $_ := set $annotations "prometheus.io/port" (.Values.tls.enabled | ternary "15691" "15692") -}}
{{- $_ := set $annotations "prometheus.io/scheme" (.Values.tls.enabled | ternary "https" "http") -}}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "warren.metadata" . | nindent 2 }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # After an outage, no pod is ready until a majority is running, so the pods must start in parallel.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ .Values.updateStrategy.type }}
    {{- if eq .Values.updateStrategy.type "RollingUpdate" }}
    rollingUpdate: { partition: {{ int .Values.updateStrategy.rollingUpdate.partition }} }
    {{- end }}
  selector:
    matchLabels:
      {{- include "warren.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "warren.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- mergeOverwrite $annotations .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      # Covers the two waits of preStop, and two minutes for the shutdown.
      terminationGracePeriodSeconds: {{ add (mul 2 $waitSeconds) 120 }}
      {{- include "warren.podSettings" . | nindent 6 }}
      {{- if ne .Values.spread.zones "none" }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels:
              {{- include "warren.selector" . | nindent 14 }}
      {{- end }}
      {{- if or .Values.nodeAffinity (ne .Values.spread.machines "none") }}
      affinity:
        {{- with .Values.nodeAffinity }}
        nodeAffinity: {{ toJson . }}
        {{- end }}
        {{- /* The scheduler would ignore a second spread constraint on machines that have no zone label. */}}
        {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "warren.selector" . | fromYaml)) }}
        {{- if eq .Values.spread.machines "required" }}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            {{- list $term | toYaml | nindent 12 }}
        {{- else if eq .Values.spread.machines "preferred" }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 12 }}
        {{- end }}
      {{- end }}
      {{- with .Values.initContainers }}
      initContainers: {{ toJson . }}
      {{- end }}
      containers:
        - name: warren
          {{- include "warren.containerSettings" . | nindent 10 }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: RABBITMQ_NODENAME
              value: rabbit@$(POD_NAME).{{ $name }}-nodes
            {{- range $variable, $key := dict "DEFAULT_USER" "username" "DEFAULT_PASS" "password" }}
            - name: RABBITMQ_{{ $variable }}
              valueFrom: { secretKeyRef: { name: {{ include "warren.authSecret" $ | quote }}, key: {{ $key }} } }
            {{- end }}
            - name: WARREN_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            {{- if not .Values.zone.byOrdinal }}
            # Without this label on the pod, the variable is empty and the node has no zone.
            - name: WARREN_ZONE
              valueFrom: { fieldRef: { fieldPath: {{ printf "metadata.labels['%s']" .Values.zone.podLabel | quote }} } }
            {{- end }}
            {{- include "warren.interNodeEnv" . | nindent 12 }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            {{- range $ports }}
            - { name: {{ .name }}, containerPort: {{ .port }} }
            {{- end }}
            - { name: nodes, containerPort: 25672 }
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          # The port is closed while the node waits for its peers, is in maintenance mode, or is paused by a partition.
          readinessProbe:
            {{- $timing := omit .Values.readinessProbe "enabled" }}
            {{- if .Values.site.name }}
            {{- $timing = merge $timing (dict "timeoutSeconds" 10) }}
            # A standby node keeps the port closed, and must be ready too, or its rollout would never finish.
            exec:
              command:
                - sh
                - -c
                - |
                  ctl --silent check_port_listener {{ (first $ports).port }} ||
                    ctl standby_status --formatter json | grep -q '"is_standby":true'
            {{- else if not $timing.httpGet }}
            tcpSocket: { port: {{ (first $ports).name }} }
            {{- end }}
            {{- with $timing }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- range $probe, $timing := pick .Values "livenessProbe" "startupProbe" }}
          {{- if $timing.enabled }}
          # A node that is waiting for its peers responds too, because a restart would not help it.
          {{ $probe }}:
            exec: { command: [ctl, --silent, ping] }
            {{- with omit $timing "enabled" }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- end }}
          {{- end }}
          lifecycle:
            # Kubernetes stops the pod even if this hook fails, so the leaders are transferred after a timeout too.
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    for condition in await_online_quorum_plus_one await_online_synchronized_mirror; do
                      ctl --silent --timeout {{ $waitSeconds }} $condition --unless-all-stop
                    done
                    ctl --silent drain
          {{- /* The image's conf.d overrides rabbitmq.conf, so the chart's files go into conf.d, after the image's. */}}
          {{- $secrets := dict "tls" .Values.tls.existingSecret "inter-node-tls" .Values.interNodeTls.existingSecret "definitions" $definitions }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/rabbitmq }
            - { name: configuration, mountPath: /etc/rabbitmq/conf.d/30-kubernetes.conf, subPath: rabbitmq.conf }
            - { name: configuration, mountPath: /etc/rabbitmq/enabled_plugins, subPath: enabled_plugins }
            - { name: temporary, mountPath: /tmp }
            {{- if .Values.zone.byOrdinal }}
            - { name: configuration, mountPath: /etc/rabbitmq/conf.d/40-zone.conf, subPathExpr: $(POD_NAME).conf }
            {{- end }}
            {{- if .Values.podServices.byOrdinal }}
            - { name: configuration, mountPath: /etc/rabbitmq/conf.d/40-service.conf, subPathExpr: $(POD_NAME).service.conf }
            {{- end }}
            {{- if $advanced }}
            - { name: advanced-config, mountPath: /etc/rabbitmq/advanced.config, subPath: advanced.config }
            {{- end }}
            {{- if .Values.existingConfigurationSecret }}
            - { name: secret-configuration, mountPath: /etc/rabbitmq/conf.d/20-secret.conf, subPath: rabbitmq.conf }
            {{- end }}
            {{- range $volume, $secret := $secrets }}
            {{- if $secret }}
            - { name: {{ $volume }}, mountPath: /etc/warren/{{ $volume }}, readOnly: true }
            {{- end }}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
        {{- range .Values.sidecars }}
        - {{ toJson . }}
        {{- end }}
      volumes:
        {{- if not .Values.storage.enabled }}
        - name: data
          emptyDir: { sizeLimit: {{ .Values.storage.size | quote }} }
        {{- end }}
        - name: configuration
          configMap: { name: {{ $name | quote }} }
        - name: temporary
          emptyDir: {}
        {{- range $volume, $secret := merge (dict "secret-configuration" .Values.existingConfigurationSecret "advanced-config" $advanced) $secrets }}
        {{- if $secret }}
        - name: {{ $volume }}
          secret: { secretName: {{ quote $secret }} }
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  {{- if .Values.storage.enabled }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size | quote }} } }
  {{- end }}
