{{- $name := include "op-conductor.name" . -}}
{{- $common := .Values.commonLabels | default dict -}}
{{- $job := printf "op-conductor/%s/%s" .Release.Namespace $name -}}
{{- if .Values.monitoring.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{ merge (dict) .Values.monitoring.labels $common | toJson }}
spec:
  selector:
    matchLabels: { {{- include "op-conductor.selector" . -}} }
  endpoints:
    - port: metrics
      interval: 5s
      relabelings:
        # The alerts need one job for each cluster.
        - {targetLabel: job, replacement: {{ $job -}} }
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ merge (dict) .Values.monitoring.labels $common | toJson }}
{{- $rules := .Files.Get "alerts.yml" }}
{{- /* Otherwise OpConductorClusterDown would keep firing for another release that was uninstalled. */}}
{{- if .Values.monitoring.serviceMonitor }}{{ $rules = replace `job!=""` (printf "job=%q" $job) $rules }}{{ end }}
{{- with .Values.monitoring.runbookBaseUrl }}
{{- $link := printf "%s${1}" (trimSuffix "/" .) }}
{{- $rules = regexReplaceAll `\{\{ with query "op_conductor:runbooks" [^/]*(/runbooks.md#(?:\w+|\{\{ \$labels.code \}\}))\{\{ end \}\}` $rules $link }}
{{- end }}
spec: {{- $rules | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  labels: {{ merge (dict "grafana_dashboard" "1") $common | toJson }}
data:
  op-conductor.json: | {{- .Files.Get "dashboard.json" | nindent 4 }}
{{- end }}
