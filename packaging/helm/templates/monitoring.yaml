{{- if .Values.monitoring.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector:
    matchLabels: { {{- include "op-conductor.labels" . -}} }
  endpoints:
    - port: metrics
      interval: 5s
      relabelings:
        # The alerts need one job for each cluster, with "conductor" in its name.
        - {targetLabel: job, replacement: op-conductor/{{ .Release.Namespace }}/{{ .Release.Name -}} }
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec: {{- .Files.Get "alerts.yml" | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-dashboard
  labels: {grafana_dashboard: "1"}
data:
  op-conductor.json: | {{- .Files.Get "dashboard.json" | nindent 4 }}
{{- end }}
