{{- define "op-conductor.labels" -}}
app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* What values.schema.json cannot check. */}}
{{- define "op-conductor.check" }}
{{- if not .Values.image }}
  {{- fail "image is missing: name your image of op-conductor (see example.yaml)" }}
{{- end }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" .Release.Name) }}
  {{- fail "the release's name becomes a host name: start it with a letter, use no dots and at most 52 characters" }}
{{- end }}
{{- range $key, $client := pick .Values "opNode" "execution" }}
  {{- if and $client.container (not $client.container.image) }}
    {{- fail (printf "%s.container.image is missing" $key) }}
  {{- else if not (or $client.container (contains "$(POD_" $client.url)) }}
    {{- fail (printf "each conductor needs its own %s: set %s.container, or put $(POD_INDEX) into %s.url" $key $key $key) }}
  {{- end }}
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
{{- end }}

{{/* None of these depends on the number of replicas, so scaling restarts no pod. */}}
{{- define "op-conductor.flags" }}
{{- $members := list }}
{{- range until 5 }}
  {{- $members = append $members (printf "%s-%d=%s-%d:50050" $.Release.Name . $.Release.Name .) }}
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
{{- if .Values.tlsSecret }}
consensus.tls.ca: /etc/op-conductor/tls/ca.crt
consensus.tls.cert: /etc/op-conductor/tls/pod.crt
consensus.tls.key: /etc/op-conductor/tls/pod.key
{{- end }}
{{- if .Values.tokenSecret }}
rpc.jwt-secret: /etc/op-conductor/jwt.hex
{{- end }}
{{- end }}

{{/* Not a flag: a process list shows those, and an image of an earlier release would refuse it. */}}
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
{{- if not (regexMatch "^https?://[^$ ]+$" $url) }}{{ $url = "" }}{{ end }}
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
{{- end }}

{{- define "op-conductor.sidecar" -}}
- name: {{ .name }}
  restartPolicy: Always
  {{- omit .container "name" "restartPolicy" "env" | toYaml | nindent 2 }}
  env:
    {{- .env | nindent 4 }}
    {{- with .container.env }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
