{{- if .Values.podDisruptionBudget.enabled -}}
# Limits voluntary disruptions, such as draining a machine.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "warren.metadata" . | nindent 2 }}
spec:
  maxUnavailable: {{ int .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      {{- include "warren.selector" . | nindent 6 }}
{{- end }}
