{{- $name := include "warren.name" . }}
{{- $labels := include "warren.labels" . | fromYaml }}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name | quote }}
  labels: {{ merge (dict) .Values.serviceMonitor.labels $labels | toJson }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "warren.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - interval: {{ .Values.serviceMonitor.interval | quote }}
      {{- if .Values.tls.enabled }}
      port: metrics-tls
      scheme: https
      tlsConfig:
        serverName: {{ .Values.serviceMonitor.serverName | default (printf "%s.%s.svc" $name .Release.Namespace) | quote }}
        ca:
          secret: { name: {{ .Values.tls.existingSecret | quote }}, key: ca.crt }
      {{- else }}
      port: metrics
      {{- end }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
{{- /* Limits every metric in the rules to this release, so that two clusters do not raise each other's alerts. */}}
{{- $rules := .Files.Get "prometheus-alerts.yml" | fromYaml }}
{{- $scope := printf "job=%q,namespace=%q" $name .Release.Namespace }}
{{- range $rules.groups }}
{{- range .rules }}
{{- $scoped := regexReplaceAll `\b(?:rabbitmq|erlang|warren)_\w+` .expr (printf "${0}{%s}" $scope) }}
{{- $_ := set . "expr" ($scoped | replace "}{" "," | replace `up{job="warren"}` (printf "up{%s}" $scope)) }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name | quote }}
  labels: {{ merge (dict) .Values.prometheusRule.labels $labels | toJson }}
spec:
  {{- toYaml $rules | nindent 2 }}
{{- end }}
