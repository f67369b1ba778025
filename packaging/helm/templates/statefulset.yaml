{{- include "op-conductor.check" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: { {{- include "op-conductor.labels" . -}} }
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ .Values.replicas }}
  minReadySeconds: {{ .Values.minReadySeconds }}
  # Starts all pods at once, because one pod alone has no majority and never gets ready. Updates still go one by one.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { {{- include "op-conductor.labels" . -}} }
  template:
    metadata:
      labels: { {{- include "op-conductor.labels" . -}} }
      annotations:
        kubectl.kubernetes.io/default-container: op-conductor
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      # The variables of a Service named op-conductor-0 would look like options.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10547
        runAsGroup: 10547
        fsGroup: 10547
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- if $value }}{{ dict $key $value | toYaml | nindent 6 }}{{ end }}
      {{- end }}
      affinity:
        {{- with .Values.nodeAffinity }}
        nodeAffinity: {{ toJson . }}
        {{- end }}
        {{- with .Values.spreadBy }}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ . }}
              labelSelector:
                matchLabels: { {{- include "op-conductor.labels" $ -}} }
        {{- end }}
      # Sidecars stop after the conductor, so op-node keeps sequencing until the conductor has handed over.
      initContainers:
        {{- with .Values.execution.container }}
        {{- include "op-conductor.sidecar" (dict "name" "execution" "container" . "env" (include "op-conductor.podEnv" $)) | nindent 8 }}
        {{- end }}
        {{- with .Values.opNode.container }}
        {{- include "op-conductor.sidecar" (dict "name" "op-node" "container" . "env" (include "op-conductor.opNodeEnv" $)) | nindent 8 }}
        {{- end }}
      containers:
        - name: op-conductor
          image: {{ quote .Values.image }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          command: [op-conductor]
          args:
            {{- range $flag, $value := mergeOverwrite (include "op-conductor.flags" . | fromYaml) .Values.options }}
            {{- /* toJson writes large numbers without an exponent. */}}
            - {{ printf "--%s=%s" $flag (kindIs "string" $value | ternary $value (toJson $value)) | quote }}
            {{- end }}
          env:
            {{- include "op-conductor.podEnv" . | nindent 12 }}
            # Not a flag, because conductorctl reads it too.
            - {name: OP_CONDUCTOR_RPC_PORT, value: "8547"}
            {{- with include "op-conductor.l1Env" . }}{{ trim . | nindent 12 }}{{ end }}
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: raft, mountPath: /var/lib/op-conductor}
            - {name: run, mountPath: /run/op-conductor}
            {{- if .Values.tlsSecret }}
            # A pod sees only its own key, so it cannot pose as another.
            - {name: tls, mountPath: /etc/op-conductor/tls/pod.key, subPathExpr: $(POD_NAME).key}
            - {name: tls, mountPath: /etc/op-conductor/tls/pod.crt, subPathExpr: $(POD_NAME).crt}
            - {name: tls, mountPath: /etc/op-conductor/tls/ca.crt, subPath: ca.crt}
            {{- end }}
            {{- if .Values.tokenSecret }}
            - {name: tokens, mountPath: /etc/op-conductor/jwt.hex, subPath: jwt.hex}
            {{- end }}
      volumes:
        - {name: run, emptyDir: {medium: Memory}}
        {{- with .Values.tlsSecret }}
        - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
        {{- with .Values.tokenSecret }}
        - {name: tokens, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
        {{- with .Values.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    # Each block is written here before it is acknowledged. Use a fast class, not a network file system.
    - metadata: {name: raft}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.storage.size -}} }}
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- with .Values.volumeClaimTemplates }}{{ toYaml . | nindent 4 }}{{ end }}
