{{- /* Refuses combinations of values that would run with less security or safety than they suggest. */ -}}
{{- range $name := list "tls" "interNodeTls" }}
{{- $tls := get $.Values $name }}
{{- if ne $tls.enabled (not (empty $tls.existingSecret)) }}
{{- fail (printf "%s.enabled and %s.existingSecret must be set together" $name $name) }}
{{- end }}
{{- end }}

{{- if and .Values.tls.verifyClients (or (not .Values.tls.enabled) .Values.tls.plainListeners) }}
{{- fail "tls.verifyClients needs tls.enabled, and tls.plainListeners must be false: clients could connect without a certificate" }}
{{- end }}

{{- with .Values.networkPolicy }}
{{- if and (not .enabled) (or .clients .management .metrics .egress) }}
{{- fail "networkPolicy lists peers, but restricts nothing: set networkPolicy.enabled" }}
{{- end }}
{{- end }}

{{- range $name, $service := pick .Values "service" "podServices" }}
{{- if and $service.loadBalancerSourceRanges (ne $service.type "LoadBalancer") }}
{{- fail (printf "%s.loadBalancerSourceRanges restricts nothing unless %s.type is LoadBalancer" $name $name) }}
{{- end }}
{{- end }}

{{- range $name, $file := pick .Values "definitions" "advancedConfig" }}
{{- if and $file.inline $file.existingSecret }}
{{- fail (printf "set only one of %s.inline and %s.existingSecret" $name $name) }}
{{- end }}
{{- end }}

{{- if and .Values.auth.existingSecret (or .Values.auth.password .Values.auth.cookie) }}
{{- fail "auth.password and auth.cookie have no effect with auth.existingSecret" }}
{{- end }}

{{- if ne .Values.ingress.enabled (not (empty .Values.ingress.host)) }}
{{- fail "ingress.enabled and ingress.host must be set together" }}
{{- end }}

{{- if and .Values.backup.enabled (not .Values.backup.existingClaim) }}
{{- fail "backup.enabled needs backup.existingClaim, the PersistentVolumeClaim for the files" }}
{{- end }}

{{- if or (.Values.livenessProbe).httpGet (.Values.startupProbe).httpGet (and .Values.site.name .Values.readinessProbe.httpGet) }}
{{- fail "httpGet is only for readinessProbe, and not with site.name: the HTTP checks fail on a waiting node and on a standby node" }}
{{- end }}
{{- if not (dig "enabled" true .Values.readinessProbe) }}
{{- fail "readinessProbe cannot be disabled: a rollout would stop the next node before the previous one serves" }}
{{- end }}

{{- if and (eq .Values.updateStrategy.type "OnDelete") .Values.updateStrategy.rollingUpdate.partition }}
{{- fail "updateStrategy.rollingUpdate.partition needs the type RollingUpdate" }}
{{- end }}

{{- if and .Values.prometheusRule.enabled (not .Values.serviceMonitor.enabled) }}
{{- fail "prometheusRule.enabled needs serviceMonitor.enabled, because the rules select the job of the ServiceMonitor" }}
{{- end }}

{{- $replicas := int .Values.replicas }}
{{- if and (not .Values.storage.enabled) (gt $replicas 1) }}
{{- fail "storage.enabled: false needs replicas: 1, because a node that has lost its data cannot rejoin its cluster" }}
{{- end }}

{{- if and .Values.zone.byOrdinal (lt (len .Values.zone.byOrdinal) $replicas) }}
{{- fail (printf "zone.byOrdinal must have a zone for each of the %d pods" $replicas) }}
{{- end }}

{{- with .Values.site }}
{{- if and (or .joinSite .joinNodes) (not (and .name .joinSite .joinNodes (ne .name .joinSite))) }}
{{- fail "site.joinSite and site.joinNodes must be set together, and site.name must name another site" }}
{{- end }}
{{- if and .joinNodes (not (or $.Values.auth.existingSecret $.Values.auth.cookie)) }}
{{- fail "site.joinNodes needs the cookie of the other site, in auth.existingSecret or auth.cookie" }}
{{- end }}
{{- if and .name (ne $.Values.networkPolicy.enabled (not (empty .networkPeers))) }}
{{- fail "site.networkPeers and networkPolicy.enabled must be set together, or the sites cannot reach each other" }}
{{- end }}
{{- end }}

{{- $managed := list
  `(^|\.)listeners?(\.|$)`
  `^(management|prometheus|web_\w+)\.((tcp|ssl)\.)?port$`
  `^(ssl_options|cluster\.ssl_options|(management|prometheus|web_\w+)\.ssl)\.(certfile|keyfile)$`
  `^(cluster_formation\.peer_discovery_backend|cluster_site|node\.zone|node\.machine|default_user|default_pass)$`
  `^((management\.)?load_definitions|definitions\.local\.path)$`
}}
{{- if .Values.tls.verifyClients }}
{{- $managed = append $managed `^(ssl_options|web_\w+\.ssl)\.(cacertfile|verify|fail_if_no_peer_cert)$` }}
{{- end }}
{{- $known := regexReplaceAll `#.*\n` (.Files.Get "configuration-keys.txt") "" | trim | replace "\r" "" }}
{{- $known = $known | replace "." `\.` | replace "$" `(\\\.|[^.])+` | replace "*" ".+" | replace "\n" "|" }}
{{- range $key, $_ := include "warren.settings" . | fromJson }}
{{- if regexMatch (join "|" $managed) $key }}
{{- fail (printf "configuration: the chart sets %s itself; use the values tls, interNodeTls, protocols, auth, site, zone and definitions" $key) }}
{{- end }}
{{- if not (regexMatch (printf "^(%s)$" $known) $key) }}
{{- fail (printf "configuration: %s is not a key of rabbitmq.conf; packages/config/CONFIG.md lists them" $key) }}
{{- end }}
{{- end }}

{{- /* Kubernetes stops all surplus pods at once, which can leave the cluster or a queue without a majority. */ -}}
{{- $current := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "warren.name" .)) | int }}
{{- if and (gt $replicas 0) (lt $replicas (sub $current 1)) }}
{{- fail (printf "replicas cannot go from %d to %d: remove one node at a time, as \"Scaling down\" in the manual describes" $current $replicas) }}
{{- end }}
