{{- if (.Values.serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Values.serviceAccount.name | default (include "op-conductor.name" .) }}
  labels: {{ include "op-conductor.labels" . }}
  annotations: {{ .Values.serviceAccount.annotations | default dict | toJson }}
{{- end }}
