{{- with .Values.finishUpgrade }}
{{- if and .enabled (gt (int $.Values.replicas) 0) }}
{{- $pod := include "warren.jobPod" (dict "root" $ "name" "finish-upgrade" "env" (dict)) }}
{{- /*
A hook would make Helm wait for the other site. A Job's pod cannot be changed, so each revision has a Job of its own, and
Helm deletes the previous one. The hash covers the pod too, because `helm template` always renders revision 1.
*/}}
{{- $hash := print $.Release.Revision $pod (toJson $.Values.jobs) | sha256sum | trunc 8 }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "warren.name" $ | trunc 39 }}-finish-upgrade-{{ $hash }}
  labels:
    {{- include "warren.labels" $ | nindent 4 }}
spec:
  activeDeadlineSeconds: {{ int .timeoutSeconds }}
  template:
    metadata:
      labels:
        {{- include "warren.jobLabels" $ | nindent 8 }}
      annotations: {{ toJson $.Values.jobs.podAnnotations }}
    spec:
      {{- $pod | nindent 6 }}
{{- end }}
{{- end }}
