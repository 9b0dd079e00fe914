{{- if .Values.networkPolicy.enabled -}}
{{- $nodes := list (dict "podSelector" (dict "matchLabels" (include "warren.selector" . | fromYaml))) -}}
{{- $members := concat $nodes .Values.site.networkPeers -}}
{{- $jobs := dict "podSelector" (dict "matchLabels" (include "warren.jobSelector" . | fromYaml)) -}}
{{- $jobPorts := list (dict "port" 25672) (dict "port" (first (include "warren.ports" . | fromYamlArray)).port) -}}
{{- /* The range is that of the largest node group. The values do not show the groups of another site, or a shrinking one. */ -}}
{{- $nodePorts := list -}}
{{- range until 16 -}}
{{- $nodePorts = append $nodePorts (dict "port" (add 25672 .)) -}}
{{- end -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "warren.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "warren.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: {{ toJson $members }}
      ports: {{ toJson $nodePorts }}
    - from: [{{ toJson $jobs }}]
      ports: {{ toJson $jobPorts }}
    {{- range $group := list "clients" "management" "metrics" }}
    {{- /* A rule without peers would admit everybody, so an empty list gets no rule. */}}
    {{- with get $.Values.networkPolicy $group }}
    - from: {{ toJson . }}
      ports:
        {{- range include "warren.ports" $ | fromYamlArray }}
        {{- if eq .peers $group }}
        - port: {{ .port }}
        {{- end }}
        {{- end }}
    {{- end }}
    {{- end }}
  egress:
    - to: {{ toJson $members }}
      ports: {{ toJson $nodePorts }}
    # The location of the DNS server differs between clusters.
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- range .Values.networkPolicy.egress }}
    - {{ toJson . }}
    {{- end }}
---
# The pods of the Jobs and of `helm test`.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "warren.name" . }}-jobs
  labels:
    {{- include "warren.labels" . | nindent 4 }}
spec:
  podSelector: {{ toJson $jobs.podSelector }}
  policyTypes: [Ingress, Egress]
  egress:
    - to: {{ toJson $nodes }}
      ports: {{ toJson $jobPorts }}
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
{{- end }}
