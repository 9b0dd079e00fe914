{{- define "warren.configuration" -}}
{{- $tls := .Values.tls -}}
{{- $isPlain := or (not $tls.enabled) $tls.plainListeners -}}
{{- $site := .Values.site -}}
{{- if $site.joinNodes -}}
cluster_formation.peer_discovery_backend = classic_config
# No node of this release forms a cluster. After a promotion, a new pod joins through the other pods.
cluster_formation.primary_site = {{ $site.joinSite }}
{{- range $position, $node := $site.joinNodes }}
cluster_formation.classic_config.nodes.{{ add 1 $position }} = {{ $node }}
{{- end }}
{{- $name := include "warren.name" . }}
{{- /* The list is the same for any number of replicas, so that scaling restarts no pod. */}}
{{- range $ordinal := until 3 }}
cluster_formation.classic_config.nodes.{{ add 1 $ordinal (len $site.joinNodes) }} = rabbit@{{ $name }}-{{ $ordinal }}.{{ $name }}-nodes
{{- end }}
{{- else -}}
cluster_formation.peer_discovery_backend = k8s
# Pod 0 asks this many pods for an existing cluster. The queues of a definitions file wait for as many nodes.
cluster_formation.target_cluster_size_hint = {{ max .Values.replicas 1 }}
{{- end }}
{{- with $site.name }}
cluster_site = {{ . }}
{{- end }}
{{- if include "warren.definitionsSecret" . }}
load_definitions = /etc/warren/definitions/definitions.json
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
{{- range $key, $value := include "warren.settings" . | fromJson }}
{{- if not (kindIs "invalid" $value) }}
{{ $key }} = {{ include "warren.configurationValue" $value }}
{{- end }}
{{- end }}
{{ end -}}

{{/* `configuration` as JSON with dotted keys. `--set` writes nested keys, so they override dotted ones. */}}
{{- define "warren.settings" -}}
{{- $settings := dict -}}
{{- include "warren.flatten" (dict "into" $settings "prefix" "" "group" .Values.configuration) -}}
{{- toJson $settings -}}
{{- end -}}

{{- define "warren.flatten" -}}
{{- range $key, $value := .group -}}
{{- if not (kindIs "map" $value) -}}
{{- $_ := set $.into (print $.prefix $key) $value -}}
{{- end -}}
{{- end -}}
{{- range $key, $value := .group -}}
{{- if kindIs "map" $value -}}
{{- include "warren.flatten" (dict "into" $.into "prefix" (print $.prefix $key ".") "group" $value) -}}
{{- end -}}
{{- end -}}
{{- end -}}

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
{{- range $ordinal, $own := .Values.podServices.byOrdinal -}}
{{- $lines := list -}}
{{- range $port, $prefix := dict "stream" "stream.advertised" "stream-tls" "stream.advertised_tls" -}}
{{- with $own.advertisedHost -}}
{{- $lines = append $lines (printf "%s_host = %s\n" $prefix .) -}}
{{- with and (eq $.Values.podServices.type "NodePort") (get ($own.nodePorts | default dict) $port) -}}
{{- $lines = append $lines (printf "%s_port = %d\n" $prefix (int .)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $_ := set $files (printf "%s-%d.service.conf" (include "warren.name" $) $ordinal) (join "" $lines) -}}
{{- end -}}
{{- toYaml $files -}}
{{- end -}}
