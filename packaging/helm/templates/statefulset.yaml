{{- $name := include "op-conductor.name" . -}}
{{- $sources := include "op-conductor.sources" . | fromYaml -}}
{{- $podEnv := include "op-conductor.podEnv" . -}}
{{- include "op-conductor.check" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ include "op-conductor.labels" . }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  minReadySeconds: {{ .Values.minReadySeconds }}
  # Starts all pods at once, because one pod alone has no majority and never gets ready.
  podManagementPolicy: Parallel
  # Do not set updateStrategy: applying it would overwrite the partition, with which the guard holds a rollout.
  selector:
    matchLabels: { {{- include "op-conductor.selector" . -}} }
  template:
    metadata:
      labels: {{ merge (include "op-conductor.labels" . | fromJson) (.Values.podLabels | default dict) | toJson }}
      annotations:
        kubectl.kubernetes.io/default-container: op-conductor
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "op-conductor.podSettings" . | nindent 6 }}
      {{- if or (.Values.serviceAccount).create (.Values.serviceAccount).name }}
      serviceAccountName: {{ .Values.serviceAccount.name | default $name }}
      {{- end }}
      automountServiceAccountToken: {{ (.Values.serviceAccount).automount | default false }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      affinity:
        {{- with .Values.nodeAffinity }}
        nodeAffinity: {{ toJson . }}
        {{- end }}
        {{- with .Values.spreadBy }}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ . }}
              labelSelector:
                matchLabels: { {{- include "op-conductor.selector" $ -}} }
        {{- end }}
      # Sidecars stop after the conductor, so op-node keeps sequencing until the conductor has handed over.
      initContainers:
        {{- if $sources }}
        - name: sync-files
          restartPolicy: Always
          image: {{ quote .Values.image }}
          command: [sh, -c, {{ .Files.Get "sync-files" | quote }}, sync-files, --watch]
          env:
            {{- $podEnv | nindent 12 }}
            - {name: OP_CONDUCTOR_RPC_PORT, value: "8547"}
          startupProbe:
            exec: {command: [test, -e, /etc/op-conductor/.complete]}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 60
          {{- include "op-conductor.toolContainer" . | nindent 10 }}
          volumeMounts:
            - {name: run, mountPath: /run/op-conductor}
            - {name: conductor-files, mountPath: /etc/op-conductor}
            {{- range $volume, $_ := $sources }}
            - {name: {{ $volume }}, mountPath: /sources/{{ $volume -}} }
            {{- end }}
        {{- end }}
        {{- range .Values.initContainers }}
        {{- include "op-conductor.container" (dict "name" .name "container" . "env" $podEnv "isInit" true) | nindent 8 }}
        {{- end }}
        {{- with .Values.execution.container }}
        {{- include "op-conductor.container" (dict "name" "execution" "container" . "env" $podEnv) | nindent 8 }}
        {{- end }}
        {{- range .Values.extraContainers }}
        {{- include "op-conductor.container" (dict "name" .name "container" . "env" $podEnv) | nindent 8 }}
        {{- end }}
        {{- with .Values.opNode.container }}
        {{- include "op-conductor.container" (dict "name" "op-node" "container" . "env" (include "op-conductor.opNodeEnv" $)) | nindent 8 }}
        {{- end }}
      containers:
        - name: op-conductor
          image: {{ quote .Values.image }}
          command: [op-conductor]
          args: {{- include "op-conductor.args" (include "op-conductor.flags" . | fromYaml) | trim | nindent 12 }}
          env:
            {{- $podEnv | nindent 12 }}
            {{- include "op-conductor.env" . | nindent 12 }}
          {{- with .Values.envFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          ports:
            - {name: consensus, containerPort: 50050}
            - {name: rpc, containerPort: 8547}
            - {name: metrics, containerPort: 7300}
          # Live means that the conductor answers. A broken op-node does not count: restarting the conductor would not help.
          livenessProbe:
            httpGet: {path: /healthz, port: 8547}
            initialDelaySeconds: 90
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 6
          # Ready means that this node can take over. Updates and drains wait for it.
          readinessProbe:
            httpGet: {path: /ready, port: 8547}
            periodSeconds: 1
            # The guard must end a hold before all pods count as ready, or kubectl rollout status would return early.
            successThreshold: 4
          {{- include "op-conductor.containerSettings" . | nindent 10 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: raft, mountPath: /var/lib/op-conductor}
            - {name: run, mountPath: /run/op-conductor}
            {{- if $sources }}
            - {name: conductor-files, mountPath: /etc/op-conductor}
            {{- end }}
            {{- with .Values.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: run, emptyDir: {medium: Memory}}
        {{- if $sources }}
        - {name: conductor-files, emptyDir: {medium: Memory}}
        {{- end }}
        {{- range $volume, $source := $sources }}
        - {{ set $source "name" $volume | toJson }}
        {{- end }}
        {{- with .Values.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    # Each block is written here before it is acknowledged. Use a fast class, not a network file system.
    - metadata: {name: raft}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ include "op-conductor.storageSize" . -}} }}
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- with .Values.volumeClaimTemplates }}{{ toYaml . | nindent 4 }}{{ end }}
