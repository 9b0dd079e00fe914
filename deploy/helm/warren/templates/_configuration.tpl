{{- define "warren.configuration" -}}
{{- $tls := .Values.tls -}}
{{- $isPlain := or (not $tls.enabled) $tls.plainListeners -}}
cluster_formation.peer_discovery_backend = k8s
{{- if include "warren.definitionsSecret" . }}
load_definitions = /etc/warren/definitions/definitions.json
# Queues are imported once all nodes run, so that their replicas are spread over all nodes and zones.
cluster_formation.target_cluster_size_hint = {{ max .Values.replicas 1 }}
{{- end }}
{{- if $tls.enabled }}
{{- include "warren.tlsOptions" (dict "keys" "ssl_options" "verify" $tls.verifyClients) }}
{{- end }}
{{- range include "warren.listeners" . | fromYamlArray }}
{{- if or .isClosed (not $isPlain) }}
{{ .keys }}.tcp{{ if eq .keys "management" }}.port{{ else if .isHttp }}.listener{{ end }} = none
{{- else }}
{{ .keys }}.tcp.{{ if .isHttp }}port{{ else }}default{{ end }} = {{ .port }}
{{- end }}
{{- if and $tls.enabled (not .isClosed) }}
{{ .keys }}.ssl.{{ if .isHttp }}port{{ else }}default{{ end }} = {{ .tlsPort }}
{{- if .isHttp }}
{{- include "warren.tlsOptions" (dict "keys" (print .keys ".ssl") "verify" (and $tls.verifyClients (eq .peers "clients"))) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $key, $value := .Values.configuration }}
{{- if not (kindIs "invalid" $value) }}
{{ $key }} = {{ include "warren.configurationValue" $value }}
{{- end }}
{{- end }}
{{ end -}}

{{- define "warren.tlsOptions" }}
{{ .keys }}.certfile = /etc/warren/tls/tls.crt
{{ .keys }}.keyfile = /etc/warren/tls/tls.key
{{- if .verify }}
{{ .keys }}.cacertfile = /etc/warren/tls/ca.crt
{{ .keys }}.verify = verify_peer
{{ .keys }}.fail_if_no_peer_cert = true
{{- end }}
{{- end -}}

{{/* The schema refuses line breaks and `$(`, which no quoting makes literal. JSON keeps large numbers out of exponent form. */}}
{{- define "warren.configurationValue" -}}
{{- if kindIs "string" . -}}
"{{ . | replace "\\" "\\\\" | replace "\"" "\\\"" }}"
{{- else -}}
{{ toJson . }}
{{- end -}}
{{- end -}}

{{- define "warren.plugins" -}}
{{- $plugins := list "rabbitmq_management" "rabbitmq_prometheus" -}}
{{- range include "warren.listeners" . | fromYamlArray -}}
{{- $plugins = append $plugins .plugin -}}
{{- end -}}
[{{ concat $plugins .Values.extraPlugins | compact | uniq | join "," }}].
{{ end -}}

{{/* The data of the ConfigMap. */}}
{{- define "warren.files" -}}
{{- $files := dict "rabbitmq.conf" (include "warren.configuration" .) "enabled_plugins" (include "warren.plugins" .) -}}
{{- range $ordinal, $zone := .Values.zone.byOrdinal -}}
{{- $_ := set $files (printf "%s-%d.conf" (include "warren.name" $) $ordinal) (printf "node.zone = %s\n" $zone) -}}
{{- end -}}
{{- toYaml $files -}}
{{- end -}}
