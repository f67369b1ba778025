{{- $name := include "op-conductor.name" . }}
{{- $settings := .Values.certManager | default dict }}
{{- $specs := dict }}
{{- $hosts := $settings.rpcDnsNames | default list }}
{{- /* For all five possible pods, so that scaling restarts none. */}}
{{- range until 5 }}
  {{- $pod := printf "%s-%d" $name . }}
  {{- $host := printf "%s.%s" $pod $.Release.Namespace }}
  {{- $hosts = concat $hosts (list $pod $host (print $host ".svc") (print $host ".svc.cluster.local")) }}
  {{- with $settings.issuerRef }}
    {{- $usages := list "digital signature" "server auth" "client auth" }}
    {{- $_ := set $specs $pod (dict "issuerRef" . "commonName" $pod "dnsNames" (list $pod) "usages" $usages) }}
  {{- end }}
{{- end }}
{{- with $settings.rpcIssuerRef }}
  {{- $_ := set $specs (print $name "-rpc") (dict "issuerRef" . "dnsNames" $hosts "usages" (list "digital signature" "server auth")) }}
{{- end }}
{{- range $certificate, $spec := $specs }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $certificate }}
  labels: {{ include "op-conductor.labels" $ }}
spec:
  secretName: {{ $certificate }}-tls
  duration: {{ $settings.duration | default "8760h" }}
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  {{- toYaml $spec | nindent 2 }}
{{- end }}
