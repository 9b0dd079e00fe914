{{- if .Values.networkPolicy.enabled -}}
{{- $nodes := list (dict "podSelector" (dict "matchLabels" (include "warren.selector" . | fromYaml))) -}}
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
    - from: {{ toJson $nodes }}
      ports: [{ port: 25672 }]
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
    - to: {{ toJson $nodes }}
      ports: [{ port: 25672 }]
    # The location of the DNS server differs between clusters.
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- range .Values.networkPolicy.egress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
