{{- $ports := include "warren.ports" . | fromYamlArray -}}
# Gives each pod a DNS name. Nodes must resolve each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "warren.name" . }}-nodes
  labels:
    {{- include "warren.labels" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "warren.selector" . | nindent 4 }}
  ports:
    - { name: nodes, port: 25672 }
    {{- range $ports }}
    {{- if eq .peers "metrics" }}
    - { name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }} }
    {{- end }}
    {{- end }}
---
# The address for clients.
apiVersion: v1
kind: Service
metadata:
  {{- include "warren.metadata" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "warren.selector" . | nindent 4 }}
  ports:
    {{- range $ports }}
    {{- if or (ne .peers "metrics") (eq $.Values.service.type "ClusterIP") }}
    - { name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }} }
    {{- end }}
    {{- end }}
