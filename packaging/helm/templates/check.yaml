{{- /*
Runs op-conductor --check for each member, with the new image and settings. As a hook, it runs before Helm changes anything.
It sees the existing Secrets and ConfigMaps. Files that appear only later, or only in a member's pod, get placeholders.
*/}}
{{- define "op-conductor.checkPod" }}
{{- $sources := omit (include "op-conductor.sources" . | fromYaml) "options" }}
{{- if (.Values.certManager).issuerRef }}{{ $sources = omit $sources "tls" }}{{ end }}
{{- if (.Values.certManager).rpcIssuerRef }}{{ $sources = omit $sources "rpc-tls" }}{{ end }}
{{- $shared := dict }}
{{- range .Values.volumes }}
  {{- if or .secret .configMap .projected }}{{ $_ := set $shared .name . }}{{ end }}
{{- end }}
{{- $volumes := dict }}
{{- $mounts := list }}
{{- $unseen := list }}
{{- range .Values.volumeMounts }}
  {{- if hasKey $shared .name }}
    {{- $_ := set $volumes .name (get $shared .name) }}
    {{- $mounts = append $mounts . }}
  {{- else }}
    {{- $unseen = append $unseen . }}
  {{- end }}
{{- end }}
{{- $flags := include "op-conductor.flags" . | fromYaml }}
{{- range $flag, $placeholder := include "op-conductor.fileFlags" . | fromYaml }}
  {{- $isIssued := or (and (hasPrefix "consensus.tls" $flag) ($.Values.certManager).issuerRef) (and (hasPrefix "rpc.tls" $flag) ($.Values.certManager).rpcIssuerRef) }}
  {{- if or $isIssued (include "op-conductor.findMount" (dict "mounts" $unseen "path" (get $flags $flag))) }}
    {{- $_ := set $flags $flag (print "/run/op-conductor/" $placeholder) }}
  {{- end }}
{{- end }}
{{- include "op-conductor.toolPod" (dict "root" . "tool" "check") }}
  containers:
    {{- range $index := until (int .Values.replicas) }}
    - name: check-{{ $index }}
      image: {{ quote $.Values.image }}
      command:
        - sh
        - -ec
        - |
          {{- if eq $index 0 }}
          {{- include "op-conductor.refuseOldReleases" $ | nindent 10 }}
          {{- end }}
          sh -c "$SYNC_FILES" > /dev/null
          echo "$RELOADABLE" > /etc/op-conductor/reloadable.env
          (
              cd /run/op-conductor
              conductorctl pki init .
              conductorctl pki issue "$POD_NAME" .
              conductorctl pki issue "$POD_NAME,localhost" .
              printf '%064d\n' 1 > jwt.hex
              touch empty
          ) > /dev/null
          exec op-conductor --check "$@"
        - check
      args: {{- include "op-conductor.args" $flags | trim | nindent 8 }}
      env:
        - {name: POD_NAME, value: {{ include "op-conductor.name" $ }}-{{ $index -}} }
        - {name: POD_INDEX, value: {{ quote $index -}} }
        - {name: SYNC_FILES, value: {{ $.Files.Get "sync-files" | quote -}} }
        - {name: RELOADABLE, value: {{ include "op-conductor.configFile" $ | quote -}} }
        {{- include "op-conductor.env" $ | nindent 8 }}
      {{- with $.Values.envFrom }}
      envFrom: {{ toJson . }}
      {{- end }}
      {{- include "op-conductor.toolContainer" $ | nindent 6 }}
      volumeMounts:
        - {name: run-{{ $index }}, mountPath: /run/op-conductor}
        - {name: conductor-files-{{ $index }}, mountPath: /etc/op-conductor}
        {{- range $volume, $_ := $sources }}
        - {name: {{ $volume }}, mountPath: /sources/{{ $volume -}} }
        {{- end }}
        {{- with $mounts }}{{ toYaml . | nindent 8 }}{{ end }}
    {{- end }}
  volumes:
    {{- range until (int .Values.replicas) }}
    - {name: run-{{ . }}, emptyDir: {medium: Memory}}
    - {name: conductor-files-{{ . }}, emptyDir: {medium: Memory}}
    {{- end }}
    {{- /* With optional, a missing Secret causes an error message instead of a timeout. */}}
    {{- range $volume, $source := $sources }}
    - {{ dict "name" $volume "secret" (set $source.secret "optional" true) | toJson }}
    {{- end }}
    {{- range $volumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{- if (include "op-conductor.rollout" . | fromYaml).check }}
{{ include "op-conductor.hookJob" (dict "root" . "tool" "check" "weight" 0 "pod" (include "op-conductor.checkPod" .)) }}
{{- end }}
