{{/* A StatefulSet adds 11 characters to its name in a label, which has at most 63. */}}
{{- define "warren.name" -}}
{{- /* Every template needs the name first, so this advice precedes any error about a missing value. */ -}}
{{- if not .Values.jobs -}}
{{- fail "the values of this chart version are missing: use --reset-then-reuse-values in place of --reuse-values" -}}
{{- end -}}
{{- $release := .Release.Name -}}
{{- $name := .Values.fullnameOverride | default (contains "warren" $release | ternary $release (print $release "-warren")) -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) -}}
{{- fail (printf "the name %q must have at most 52 lowercase letters, digits and hyphens, and start with a letter: set fullnameOverride" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* A StatefulSet's selector is immutable, and existing installations have only this label. */}}
{{- define "warren.selector" -}}
app.kubernetes.io/name: {{ include "warren.name" . | quote }}
{{- end -}}

{{- define "warren.labels" -}}
{{ include "warren.selector" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end -}}

{{- define "warren.metadata" -}}
name: {{ include "warren.name" . | quote }}
labels:
  {{- include "warren.labels" . | nindent 2 }}
{{- end -}}

{{- define "warren.authSecret" -}}
{{- .Values.auth.existingSecret | default (print (include "warren.name" .) "-auth") -}}
{{- end -}}

{{/* Empty without definitions. */}}
{{- define "warren.definitionsSecret" -}}
{{- if .Values.definitions.inline -}}
{{- include "warren.name" . }}-definitions
{{- else -}}
{{- .Values.definitions.existingSecret -}}
{{- end -}}
{{- end -}}

{{/* Empty without advanced.config. */}}
{{- define "warren.advancedSecret" -}}
{{- if .Values.advancedConfig.inline -}}
{{- include "warren.name" . }}-advanced-config
{{- else -}}
{{- .Values.advancedConfig.existingSecret -}}
{{- end -}}
{{- end -}}

{{/*
The enabled listeners. The configuration, the ports of the pod, the Services and the network policy all follow from
this table. `peers` names a list in networkPolicy, `keys` is the prefix of the configuration keys, and an HTTP listener
has TLS options of its own.
*/}}
{{- define "warren.listeners" -}}
{{- $on := .Values.protocols -}}
- { name: amqp, port: 5672, tlsPort: 5671, peers: clients, keys: listeners }
- { name: http, port: 15672, tlsPort: 15671, peers: management, keys: management, isHttp: true }
- { name: metrics, port: 15692, tlsPort: 15691, peers: metrics, keys: prometheus, isHttp: true }
{{- if or $on.mqtt $on.webMqtt }}
- { name: mqtt, port: 1883, tlsPort: 8883, peers: clients, keys: mqtt.listeners, plugin: rabbitmq_mqtt, isClosed: {{ not $on.mqtt }} }
{{- end }}
{{- if or $on.stomp $on.webStomp }}
- { name: stomp, port: 61613, tlsPort: 61614, peers: clients, keys: stomp.listeners, plugin: rabbitmq_stomp, isClosed: {{ not $on.stomp }} }
{{- end }}
{{- if $on.stream }}
- { name: stream, port: 5552, tlsPort: 5551, peers: clients, keys: stream.listeners, plugin: rabbitmq_stream }
{{- end }}
{{- if $on.webAmqp }}
- { name: web-amqp, port: 15678, tlsPort: 15677, peers: clients, keys: web_amqp, plugin: rabbitmq_web_amqp, isHttp: true }
{{- end }}
{{- if $on.webMqtt }}
- { name: web-mqtt, port: 15675, tlsPort: 15676, peers: clients, keys: web_mqtt, plugin: rabbitmq_web_mqtt, isHttp: true }
{{- end }}
{{- if $on.webStomp }}
- { name: web-stomp, port: 15674, tlsPort: 15673, peers: clients, keys: web_stomp, plugin: rabbitmq_web_stomp, isHttp: true }
{{- end }}
{{- end -}}

{{/* The open ports, except the inter-node port. */}}
{{- define "warren.ports" -}}
{{- $tls := .Values.tls -}}
{{- range include "warren.listeners" . | fromYamlArray }}
{{- if not .isClosed }}
{{- if or (not $tls.enabled) $tls.plainListeners }}
- { name: {{ .name }}, port: {{ .port }}, peers: {{ .peers }} }
{{- end }}
{{- if $tls.enabled }}
- { name: {{ .name }}-tls, port: {{ .tlsPort }}, peers: {{ .peers }} }
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The type and ports of a Service for clients. Takes a dict of `root`, `service` (its values) and `nodePorts`. */}}
{{- define "warren.clientService" -}}
{{- $type := .service.type -}}
{{- $unused := deepCopy (.nodePorts | default dict) -}}
{{- if and $unused (eq $type "ClusterIP") -}}
{{- fail "nodePorts needs a Service of the type NodePort or LoadBalancer" -}}
{{- end -}}
type: {{ $type }}
{{- with .service.loadBalancerSourceRanges }}
loadBalancerSourceRanges: {{ toJson . }}
{{- end }}
ports:
  {{- range include "warren.ports" .root | fromYamlArray }}
  {{- if or (ne .peers "metrics") (eq $type "ClusterIP") }}
  - { name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}{{ with get $unused .name }}, nodePort: {{ int . }}{{ end }} }
  {{- $_ := unset $unused .name }}
  {{- end }}
  {{- end }}
{{- with $unused }}
{{- fail (printf "nodePorts: the Service has no port named %s" (keys . | sortAlpha | join " or ")) }}
{{- end }}
{{- end -}}
