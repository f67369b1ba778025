{{- define "op-conductor.name" }}
{{- .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* The selector of a StatefulSet is immutable, so this must never change. */}}
{{- define "op-conductor.selector" -}}
app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: {{ include "op-conductor.name" . }}
{{- end }}

{{- define "op-conductor.labels" }}
{{- merge (printf "{%s}" (include "op-conductor.selector" .) | fromYaml) (.Values.commonLabels | default dict) | toJson }}
{{- end }}

{{/* Claim templates are immutable, so the default of values.yaml must not replace the size of an existing release. */}}
{{- define "op-conductor.storageSize" }}
{{- $size := .Values.storage.size }}
{{- if eq $size "17Gi" }}
  {{- range ((lookup "apps/v1" "StatefulSet" .Release.Namespace (include "op-conductor.name" .)).spec).volumeClaimTemplates }}
    {{- if eq .metadata.name "raft" }}{{ $size = .spec.resources.requests.storage }}{{ end }}
  {{- end }}
{{- end }}
{{- $size }}
{{- end }}

{{/* What values.schema.json cannot check. */}}
{{- define "op-conductor.check" }}
{{- if not .Values.image }}
  {{- fail "image is missing: name your image of op-conductor (see example.yaml)" }}
{{- end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" (include "op-conductor.name" .)) }}
  {{- fail "the release's name, or fullnameOverride, becomes a host name: start it with a letter, use no dots and at most 52 characters" }}
{{- end }}
{{- range $key, $client := pick .Values "opNode" "execution" }}
  {{- if and $client.container (not $client.container.image) }}
    {{- fail (printf "%s.container.image is missing" $key) }}
  {{- else if not (or $client.container (contains "$(POD_" $client.url)) }}
    {{- fail (printf "each conductor needs its own %s: set %s.container, or put $(POD_INDEX) into %s.url" $key $key $key) }}
  {{- end }}
{{- end }}
{{- if not (regexMatch "^([0-9.]+([GTPE]i?|e(9|[1-9][0-9]))|[0-9]{3,}Mi?|[0-9]{6,}(k|Ki)|[0-9]{9,})$" .Values.storage.size) }}
  {{- fail (printf "storage.size is %q, which has a wrong unit: write it as Kubernetes does, for example 17Gi" .Values.storage.size) }}
{{- end }}
{{- if and .Values.l1Url .Values.l1Secret }}
  {{- fail "set l1Url or l1Secret, not both" }}
{{- end }}
{{- range $flag, $_ := .Values.options }}
  {{- if hasPrefix "-" $flag }}
    {{- fail (printf "options: write %s without the leading dashes" $flag) }}
  {{- else if has $flag (list "raft.bootstrap" "raft.server.id" "raft.storage.dir" "consensus.port" "rpc.port" "metrics.port") }}
    {{- fail (printf "options: remove %s, because the chart would not work with it" $flag) }}
  {{- end }}
{{- end }}
{{- range $flag, $value := .Values.reloadableOptions }}
  {{- if or (not (has $flag (include "op-conductor.reloadableFlags" $ | fromYamlArray))) (contains "$(" (toString $value)) }}
    {{- fail (printf "reloadableOptions: move %s to options, because it cannot be reloaded or uses a variable" $flag) }}
  {{- else if $.Values.options.config }}
    {{- fail "set reloadableOptions or options.config, not both" }}
  {{- end }}
{{- end }}
{{- with .Values.certManager }}
  {{- if and .issuerRef $.Values.tlsSecret }}
    {{- fail "set tlsSecret or certManager.issuerRef, not both" }}
  {{- else if and .rpcIssuerRef $.Values.rpcTlsSecret }}
    {{- fail "set rpcTlsSecret or certManager.rpcIssuerRef, not both" }}
  {{- else if and .issuerRef .rpcIssuerRef (eq (.issuerRef).name (.rpcIssuerRef).name) }}
    {{- fail "certManager.rpcIssuerRef needs a CA of its own, or the RPC certificate could impersonate a member" }}
  {{- end }}
{{- end }}
{{- include "op-conductor.checkMounts" . }}
{{- include "op-conductor.checkMetricsPort" . }}
{{- include "op-conductor.checkExposure" . }}
{{- end }}

{{/*
op-node starts first, so if it took its default metrics port, the conductor would crash-loop. Only a certain collision is
refused: other clients have other defaults, and envFrom or a different address could avoid it.
*/}}
{{- define "op-conductor.checkMetricsPort" }}
{{- $flags := include "op-conductor.flags" . | fromYaml }}
{{- $node := .Values.opNode.container | default dict }}
{{- $words := concat ($node.command | default list) ($node.args | default list) | toStrings }}
{{- $settings := dict }}
{{- range $flag := list "enabled" "port" }}
  {{- range $node.env }}
    {{- if eq .name (print "OP_NODE_METRICS_" (upper $flag)) }}{{ $_ := set $settings $flag (.value | default "unknown" | toString) }}{{ end }}
  {{- end }}
{{- end }}
{{- range regexFindAll `-metrics\.(enabled(=\S+)?|port[=\s]+\S+)` (join " " $words) -1 }}
  {{- $parts := regexSplit `[=\s]+` (trimPrefix "-metrics." .) 2 }}
  {{- $_ := set $settings (first $parts) (rest $parts | first | default "true") }}
{{- end }}
{{- /* A wrapper may choose the port itself, so only the program and the image of that very name count. */}}
{{- $isOpNode := regexMatch `(^|/)op-node([:@][^/]*)?$` (toString (first ($node.command | default list) | default $node.image)) }}
{{- $takesPort := and (has (lower ($settings.enabled | default "")) (list "true" "t" "1")) (eq ($settings.port | default "7300") "7300") }}
{{- $needsPort := and (eq (toString (get $flags "metrics.enabled")) "true") (not (hasKey $flags "metrics.addr")) }}
{{- if and $isOpNode $takesPort $needsPort (or $settings.port (not $node.envFrom)) }}
  {{- fail "op-node and the conductor would both serve metrics on port 7300: add --metrics.port=7301 to opNode.container.args" }}
{{- end }}
{{- end }}

{{/* The API server accepts a StatefulSet with these mistakes, and then its pods do not start. */}}
{{- define "op-conductor.checkMounts" }}
{{- $mounts := .Values.volumeMounts | default list }}
{{- $containers := list .Values.opNode.container .Values.execution.container }}
{{- range concat $containers (.Values.extraContainers | default list) (.Values.initContainers | default list) | compact }}
  {{- $mounts = concat $mounts (.volumeMounts | default list) }}
{{- end }}
{{- range $flag, $_ := include "op-conductor.fileFlags" . | fromYaml }}
  {{- $path := get $.Values.options $flag }}
  {{- $mount := include "op-conductor.findMount" (dict "mounts" $mounts "path" $path) }}
  {{- if and $mount (not (include "op-conductor.findMount" (dict "mounts" $.Values.volumeMounts "path" $path))) }}
    {{- fail (printf "options: the conductor cannot read %s of %s: add the mount of %s to the top-level volumeMounts" $path $flag $mount) }}
  {{- end }}
{{- end }}
{{- $volumes := concat (list "raft" "run") (include "op-conductor.sources" . | fromYaml | keys) }}
{{- range .Values.volumes }}{{ $volumes = append $volumes .name }}{{ end }}
{{- range .Values.volumeClaimTemplates }}{{ $volumes = append $volumes .metadata.name }}{{ end }}
{{- range $mounts }}
  {{- if not (has .name $volumes) }}
    {{- fail (printf "the volume %s is mounted, but missing from volumes and volumeClaimTemplates" .name) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* None of these depends on the number of replicas, so scaling restarts no pod. */}}
{{- define "op-conductor.defaultFlags" }}
{{- $name := include "op-conductor.name" . }}
{{- $sources := include "op-conductor.sources" . | fromYaml }}
{{- $members := list }}
{{- range until 5 }}
  {{- $members = append $members (printf "%s-%d=%s-%d:50050" $name . $name .) }}
{{- end }}
raft.server.id: $(POD_NAME)
raft.storage.dir: /var/lib/op-conductor
raft.initial-members: {{ slice $members 0 3 | join "," }}
raft.optional-members: {{ slice $members 3 | join "," }}
raft.start-active: {{ .Values.startActive }}
consensus.addr: 0.0.0.0
consensus.port: 50050
metrics.enabled: true
node.rpc: {{ quote .Values.opNode.url }}
execution.rpc: {{ quote .Values.execution.url }}
{{- if $sources.tls }}
consensus.tls.ca: /etc/op-conductor/tls/ca.crt
consensus.tls.cert: /etc/op-conductor/tls/pod.crt
consensus.tls.key: /etc/op-conductor/tls/pod.key
{{- end }}
{{- if .Values.tokenSecret }}
rpc.jwt-secret: /etc/op-conductor/jwt.hex
{{- end }}
{{- if hasKey $sources "rpc-tls" }}
rpc.tls.cert: /etc/op-conductor/tls/rpc/pod.crt
rpc.tls.key: /etc/op-conductor/tls/rpc/pod.key
{{- end }}
{{- with .Values.monitoring.runbookBaseUrl }}
rpc.runbook-base-url: {{ quote . }}
{{- end }}
{{- if $sources.options }}
config: /etc/op-conductor/reloadable.env
{{- end }}
{{- end }}

{{/* A flag would take precedence over the file with the reloadable options. */}}
{{- define "op-conductor.flags" }}
{{- $flags := mergeOverwrite (include "op-conductor.defaultFlags" . | fromYaml) .Values.options }}
{{- range $flag, $_ := .Values.reloadableOptions }}{{ $flags = omit $flags $flag }}{{ end }}
{{- toYaml $flags }}
{{- end }}

{{/* toJson writes large numbers without an exponent. */}}
{{- define "op-conductor.text" }}
{{- kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{- define "op-conductor.args" }}
{{- range $flag, $value := . }}
- {{ printf "--%s=%s" $flag (include "op-conductor.text" $value) | quote }}
{{- end }}
{{- end }}

{{- define "op-conductor.env" -}}
# Not a flag, because conductorctl reads it too.
- {name: OP_CONDUCTOR_RPC_PORT, value: "8547"}
{{- include "op-conductor.l1Env" . }}
{{- with .Values.env }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{- define "op-conductor.podSettings" -}}
# The variables of a Service named op-conductor-0 would look like options.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10547
  runAsGroup: 10547
  fsGroup: 10547
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}{{ dict $key $value | toYaml | nindent 0 }}{{ end }}
{{- end }}
{{- end }}

{{- define "op-conductor.containerSettings" -}}
imagePullPolicy: {{ .Values.imagePullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Not a flag, because a process list shows those. */}}
{{- define "op-conductor.l1Env" }}
{{- $url := "" }}
{{- with .Values.opNode.container }}
  {{- range .env }}{{ if eq .name "OP_NODE_L1_ETH_RPC" }}{{ $url = .value | default "" }}{{ end }}{{ end }}
  {{- $before := "" }}
  {{- range concat (.command | default list) (.args | default list) | toStrings }}
    {{- if regexMatch "^--?l1=" . }}{{ $url = regexReplaceAll "^--?l1=" . "" }}{{ end }}
    {{- if regexMatch "^--?l1$" $before }}{{ $url = . }}{{ end }}
    {{- $before = . }}
  {{- end }}
{{- end }}
{{- /* op-node's container may have variables that the conductor's lacks. */}}
{{- if not (regexMatch "^(http|ws)s?://[^$ ]+$" $url) }}{{ $url = "" }}{{ end }}
{{- if .Values.l1Secret }}
# Without this Secret the pod starts all the same, and conductorctl doctor says that it does not ask L1.
- {name: OP_CONDUCTOR_L1_RPC, valueFrom: {secretKeyRef: {name: {{ quote .Values.l1Secret }}, key: l1-rpc, optional: true}}}
{{- else if or .Values.l1Url $url }}
- {name: OP_CONDUCTOR_L1_RPC, value: {{ .Values.l1Url | default $url | quote }}}
{{- end }}
{{- end }}

{{- define "op-conductor.podEnv" -}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: POD_INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
{{- end }}

{{- define "op-conductor.opNodeEnv" -}}
{{ include "op-conductor.podEnv" . }}
{{- with .Values.tokenSecret }}
- {name: CONDUCTOR_TOKEN, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: node-token}}}
{{- end }}
- {name: OP_NODE_CONDUCTOR_RPC, value: "http://{{ if .Values.tokenSecret }}any:$(CONDUCTOR_TOKEN)@{{ end }}127.0.0.1:8547"}
- {name: OP_NODE_CONDUCTOR_ENABLED, value: "true"}
- {name: OP_NODE_SEQUENCER_ENABLED, value: "true"}
- {name: OP_NODE_SEQUENCER_STOPPED, value: "true"}
- {name: OP_NODE_RPC_ENABLE_ADMIN, value: "true"}
{{- if not (include "op-conductor.opNodeHasAddress" .) }}
{{- range list "OP" "KONA" "BASE" }}
- {name: {{ . }}_NODE_RPC_ADDR, value: {{ include "op-conductor.opNodeLoopback" $ | quote -}} }
{{- end }}
{{- end }}
{{- end }}

{{- define "op-conductor.container" -}}
- name: {{ .name }}
  {{- if or (not .isInit) .container.restartPolicy }}
  restartPolicy: Always
  {{- end }}
  {{- omit .container "name" "restartPolicy" "env" | toYaml | nindent 2 }}
  env:
    {{- .env | nindent 4 }}
    {{- with .container.env }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
