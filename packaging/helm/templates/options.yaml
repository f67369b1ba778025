{{- /* It exists even if unused, because during an update the pods of the previous revision may still mount it. */ -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "op-conductor.name" . }}-options
  labels: {{ include "op-conductor.labels" . }}
data:
  reloadable.env: | {{- include "op-conductor.configFile" . | nindent 4 }}
