{{/* The volumes from which sync-files fills /etc/op-conductor, by name. */}}
{{- define "op-conductor.sources" }}
{{- $name := include "op-conductor.name" . }}
{{- range $volume, $secret := dict "tls" .Values.tlsSecret "tokens" .Values.tokenSecret "rpc-tls" .Values.rpcTlsSecret }}
{{- if $secret }}
{{ $volume }}: {secret: {secretName: {{ quote $secret }}, defaultMode: 0440}}
{{- end }}
{{- end }}
{{- if (.Values.certManager).issuerRef }}
tls:
  projected:
    defaultMode: 0440
    sources:
      {{- range until 5 }}
      - secret:
          name: {{ $name }}-{{ . }}-tls
          items:
            - {key: tls.crt, path: {{ $name }}-{{ . }}.crt}
            - {key: tls.key, path: {{ $name }}-{{ . }}.key}
            {{- if not $.Values.certManager.caConfigMap }}
            - {key: ca.crt, path: {{ $name }}-{{ . }}.ca}
            {{- end }}
      {{- end }}
      {{- with .Values.certManager.caConfigMap }}
      - configMap: {name: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
      {{- end }}
{{- end }}
{{- if (.Values.certManager).rpcIssuerRef }}
rpc-tls: {secret: {secretName: {{ $name }}-rpc-tls, defaultMode: 0440}}
{{- end }}
{{- if .Values.reloadableOptions }}
options: {configMap: {name: {{ $name }}-options}}
{{- end }}
{{- end }}

{{/* The flags marked "Reloads" in docs/reference/configuration.md, except for the paths of files. */}}
{{- define "op-conductor.reloadableFlags" }}
- failover.max-deadline
- failover.min-deadline
- healthcheck.execution-p2p-min-peer-count
- healthcheck.interval
- healthcheck.min-peer-count
- healthcheck.rollup-boost-partial-healthiness-tolerance-interval-seconds
- healthcheck.rollup-boost-partial-healthiness-tolerance-limit
- healthcheck.safe-enabled
- healthcheck.safe-interval
- healthcheck.unsafe-interval
- log.level
- node.hang-timeout
- node.restart-delay-max
- node.stop-timeout
- raft.priority
- raft.replace-voter-after
- rollup-boost.healthcheck-timeout
- rpc.tls.allow-plain
- rpc.transfer-wait
{{- end }}

{{/* It repeats the reloadable flags of options. If a required flag moves there, the old pods still need it here. */}}
{{- define "op-conductor.configFile" -}}
# Written by the Helm chart.
{{- $reloadable := include "op-conductor.reloadableFlags" . | fromYamlArray }}
{{- range $flag, $value := mergeOverwrite (dict) .Values.options (.Values.reloadableOptions | default dict) }}
{{- if and (has $flag $reloadable) (not (contains "$(" (toString $value))) }}
OP_CONDUCTOR_{{ regexReplaceAll "[.-]" $flag "_" | upper }}={{ include "op-conductor.text" $value | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* The path of the mount in .mounts that contains .path. */}}
{{- define "op-conductor.findMount" }}
{{- $found := "" }}
{{- range .mounts }}
  {{- if hasPrefix (printf "%s/" (clean .mountPath)) (printf "%s/" (toString $.path)) }}{{ $found = .mountPath }}{{ end }}
{{- end }}
{{- $found }}
{{- end }}

{{/* The flags that name a file, each with its placeholder in check.yaml. */}}
{{- define "op-conductor.fileFlags" }}
config: empty
consensus.tls.ca: ca.crt
consensus.tls.cert: $(POD_NAME).crt
consensus.tls.key: $(POD_NAME).key
engine.jwt-secret: jwt.hex
rollup.config: empty
rpc.jwt-secret: jwt.hex
rpc.tls.cert: rpc/$(POD_NAME).crt
rpc.tls.key: rpc/$(POD_NAME).key
{{- end }}
