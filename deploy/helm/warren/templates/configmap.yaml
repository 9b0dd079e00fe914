apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "warren.metadata" . | nindent 2 }}
data:
  {{- include "warren.files" . | nindent 2 }}
