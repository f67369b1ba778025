{{- if .Values.disruptionBudget }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { {{- include "op-conductor.labels" . -}} }
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
spec:
  podSelector:
    matchLabels: { {{- include "op-conductor.labels" . -}} }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { {{- include "op-conductor.labels" . -}} }
    {{- with .Values.networkPolicy.rpcFrom }}
    - {ports: [{port: 8547}], from: {{ toJson . -}} }
    {{- end }}
    {{- with .Values.networkPolicy.metricsFrom }}
    - {ports: [{port: 7300}], from: {{ toJson . -}} }
    {{- end }}
    {{- with .Values.networkPolicy.ingress }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
