{{/* The parts that the nodes' pods share with the pods of the Jobs and of `helm test`. */}}

{{- define "warren.podSettings" -}}
securityContext:
  runAsNonRoot: true
  {{- range $key, $id := .Values.podSecurityContext }}
  {{- if $id }}
  {{ $key }}: {{ int64 $id }}
  {{- end }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
# Warren does not use the Kubernetes API.
automountServiceAccountToken: false
# Service links would set variables such as WARREN_PORT, named after the Service.
enableServiceLinks: false
{{- range $key, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end -}}

{{- define "warren.containerSettings" -}}
{{- with .Values.image -}}
image: {{ print .repository ":" (.tag | default $.Chart.AppVersion) (empty .digest | ternary "" "@") .digest | quote }}
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end -}}

{{/* Both the node and ctl read these variables. */}}
{{- define "warren.interNodeEnv" -}}
- name: RABBITMQ_ERLANG_COOKIE
  valueFrom: { secretKeyRef: { name: {{ include "warren.authSecret" . | quote }}, key: cookie } }
{{- if .Values.interNodeTls.enabled }}
- { name: WARREN_CLUSTER_TLS_CACERTFILE, value: /etc/warren/inter-node-tls/ca.crt }
- { name: WARREN_CLUSTER_TLS_CERTFILE, value: /etc/warren/inter-node-tls/tls.crt }
- { name: WARREN_CLUSTER_TLS_KEYFILE, value: /etc/warren/inter-node-tls/tls.key }
{{- end }}
{{- end -}}

{{/* The Services and the disruption budget must not select a job's pod. */}}
{{- define "warren.jobSelector" -}}
app.kubernetes.io/name: {{ include "warren.name" . }}-jobs
{{- end -}}

{{- define "warren.jobLabels" -}}
{{- merge (include "warren.jobSelector" . | fromYaml) .Values.jobs.podLabels | toYaml -}}
{{- end -}}

{{/*
The spec of a pod that runs scripts/NAME.sh with access to the nodes. Takes a dict of `root`, `name`, `arguments`, `env`
(a dict), and the lists `mounts` and `volumes`.
*/}}
{{- define "warren.jobPod" -}}
{{- $values := .root.Values -}}
{{- $name := include "warren.name" .root -}}
{{- $nodes := list -}}
{{- range until (int $values.replicas) -}}
{{- $nodes = append $nodes (printf "rabbit@%s-%d.%s-nodes" $name . $name) -}}
{{- end -}}
restartPolicy: Never
{{ include "warren.podSettings" .root }}
{{- with $values.nodeAffinity }}
affinity: { nodeAffinity: {{ toJson . }} }
{{- end }}
containers:
  - name: {{ .name }}
    {{- include "warren.containerSettings" .root | nindent 4 }}
    command:
      - sh
      - -c
      - |
        {{- .root.Files.Get (printf "scripts/%s.sh" .name) | trim | replace "\r" "" | nindent 8 }}
      - {{ .name }}
    {{- with .arguments }}
    {{- /* Kubernetes reads `$$` as `$`, and would otherwise expand `$(VARIABLE)`. */}}
    args: {{ toJson . | replace "$" "$$" }}
    {{- end }}
    env:
      {{- include "warren.interNodeEnv" .root | nindent 6 }}
      {{- range $variable, $value := set .env "NODES" (join " " $nodes) }}
      - { name: {{ $variable }}, value: {{ quote $value }} }
      {{- end }}
    resources: {{ toJson $values.jobs.resources }}
    volumeMounts:
      - { name: temporary, mountPath: /tmp }
      {{- if $values.interNodeTls.enabled }}
      - { name: inter-node-tls, mountPath: /etc/warren/inter-node-tls, readOnly: true }
      {{- end }}
      {{- range .mounts }}
      - {{ toJson . }}
      {{- end }}
volumes:
  - { name: temporary, emptyDir: {} }
  {{- with $values.interNodeTls.existingSecret }}
  - { name: inter-node-tls, secret: { secretName: {{ quote . }} } }
  {{- end }}
  {{- range .volumes }}
  - {{ toJson . }}
  {{- end }}
{{- end -}}
