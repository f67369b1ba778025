{{- $name := include "op-conductor.name" . -}}
{{- if .Values.disruptionBudget }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{ include "op-conductor.labels" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { {{- include "op-conductor.selector" . -}} }
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{ include "op-conductor.labels" . }}
spec:
  podSelector:
    matchLabels: { {{- include "op-conductor.selector" . -}} }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { {{- include "op-conductor.selector" . -}} }
    - ports: [{port: 8547}, {port: 7300}]
      from:
        {{- range list "guard" "prepare" }}
        - podSelector:
            matchLabels: { {{- include "op-conductor.toolSelector" (dict "root" $ "tool" .) -}} }
        {{- end }}
    {{- with .Values.networkPolicy.rpcFrom }}
    - {ports: [{port: 8547}], from: {{ toJson . -}} }
    {{- end }}
    {{- with .Values.networkPolicy.metricsFrom }}
    - {ports: [{port: 7300}], from: {{ toJson . -}} }
    {{- end }}
    {{- with .Values.networkPolicy.ingress }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
