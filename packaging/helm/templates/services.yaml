{{- $name := include "op-conductor.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{ include "op-conductor.labels" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { {{- include "op-conductor.selector" . -}} }
  ports: [{name: metrics, port: 7300}]
{{- range until 5 }}
---
{{- if eq . 0 }}
# Each possible pod has an address that exists before the pod and never changes. With the pods' own names, a DNS cache
# would keep members apart for 30 s after they start together. They must reach each other before they are ready.
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}
  labels: {{ include "op-conductor.labels" $ }}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . -}} }
  ports:
    - {name: consensus, port: 50050}
    - {name: rpc, port: 8547}
    {{- with $.Values.ports }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
