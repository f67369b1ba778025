{{/*
The conductor's refusals, repeated here because GitOps tools may run no hook, and because the conductor cannot see op-node's
container. What envFrom or a start script sets is invisible to the chart.
*/}}
{{- define "op-conductor.checkExposure" }}
{{- $given := dict }}
{{- range .Values.env }}
  {{- $_ := set $given .name (.valueFrom | default .value | default "" | toString) }}
{{- end }}
{{- range $flag, $value := include "op-conductor.flags" . | fromYaml }}
  {{- $_ := set $given (print "OP_CONDUCTOR_" (regexReplaceAll "[.-]" $flag "_" | upper)) ($value | default "" | toString) }}
{{- end }}
{{- if not (or $given.OP_CONDUCTOR_RPC_JWT_SECRET $given.OP_CONDUCTOR_RPC_ADDR) }}
  {{- fail "the RPC port would take commands from every pod. Either require tokens with tokenSecret, or set options: {rpc.addr: 0.0.0.0}, and limit the callers with networkPolicy" }}
{{- end }}
{{- $node := .Values.opNode.container | default dict }}
{{- $command := include "op-conductor.opNodeCommand" . }}
{{- with regexFind `-(p2p\.sequencer\.key|p2p\.priv\.raw|l2\.jwt-secret-encoded|l2-engine-jwt-encoded|l1\.beacon-header|(p2p\.)?signer\.header)[=\s]` $command }}
  {{- fail (printf "opNode.container: every user of the machine can read -%s on a command line. Pass its variable from a Secret, as example-chain.yaml does" (trimAll "= \n\t" .)) }}
{{- end }}
{{- if and $node (not (include "op-conductor.opNodeHasAddress" .)) (or $node.envFrom (not (include "op-conductor.opNodeLoopback" .))) }}
  {{- fail "op-node's admin API has no authentication: add --rpc.addr=127.0.0.1 to opNode.container.args, or the address that opNode.url and other callers need" }}
{{- end }}
{{- $kind := $given.OP_CONDUCTOR_NODE_KIND | default "auto" }}
{{- $runsKona := regexMatch `(^|[/\s])kona-node([:@\s]|$)` (print ($node.image | default "") " " $command) }}
{{- $accepts := has (lower ($given.OP_CONDUCTOR_NODE_ACCEPT_UNSAFE_REORGS | default "")) (list "true" "t" "1") }}
{{- if and (or (hasPrefix "kona" $kind) (and (eq $kind "auto") $runsKona)) (not (or $accepts $given.OP_CONDUCTOR_NODE_COMMAND)) }}
  {{- fail "kona-node forks the chain if its conductor crashes. Use op-node, or accept that with options: {node.accept-unsafe-reorgs: true}" }}
{{- end }}
{{- end }}

{{- define "op-conductor.opNodeCommand" }}
{{- with .Values.opNode.container }}{{ concat (.command | default list) (.args | default list) | toStrings | join " " }}{{ end }}
{{- end }}

{{/* This is empty unless the operator has named an address for op-node's RPC. */}}
{{- define "op-conductor.opNodeHasAddress" }}
{{- regexFind `-rpc\.addr[=\s]` (include "op-conductor.opNodeCommand" .) }}
{{- range (.Values.opNode.container).env }}{{ regexFind "^(OP|KONA|BASE)_NODE_RPC_ADDR$" .name }}{{ end }}
{{- end }}

{{/* The loopback address at which the conductor reaches op-node, or nothing if opNode.url has another host. */}}
{{- define "op-conductor.opNodeLoopback" }}
{{- $url := .Values.opNode.url }}
{{- if regexMatch `[/@]\[::1\]` $url }}::1
{{- else if regexMatch `^/|[/@](localhost|127\.0\.0\.1)([:/]|$)` $url }}127.0.0.1
{{- end }}
{{- end }}
