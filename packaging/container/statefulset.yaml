# op-conductor on Kubernetes (docs/containers.md). packaging/helm/render writes this file.
# Copy it. Fill in your images, and add the flags and volumes of your chain.
---
# Source: op-conductor/templates/policies.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: op-conductor
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
---
# Source: op-conductor/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: op-conductor
  labels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
  ports: [{name: metrics, port: 7300}]
---
# Source: op-conductor/templates/services.yaml
# Each possible pod has an address that exists before the pod and never changes. With the pods' own names, a DNS cache
# would keep members apart for 30 s after they start together. They must reach each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: op-conductor-0
  labels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: op-conductor-0}
  ports:
    - {name: consensus, port: 50050}
    - {name: rpc, port: 8547}
    - name: gossip
      port: 9222
---
# Source: op-conductor/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: op-conductor-1
  labels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: op-conductor-1}
  ports:
    - {name: consensus, port: 50050}
    - {name: rpc, port: 8547}
    - name: gossip
      port: 9222
---
# Source: op-conductor/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: op-conductor-2
  labels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: op-conductor-2}
  ports:
    - {name: consensus, port: 50050}
    - {name: rpc, port: 8547}
    - name: gossip
      port: 9222
---
# Source: op-conductor/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: op-conductor-3
  labels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: op-conductor-3}
  ports:
    - {name: consensus, port: 50050}
    - {name: rpc, port: 8547}
    - name: gossip
      port: 9222
---
# Source: op-conductor/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: op-conductor-4
  labels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: op-conductor-4}
  ports:
    - {name: consensus, port: 50050}
    - {name: rpc, port: 8547}
    - name: gossip
      port: 9222
---
# Source: op-conductor/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: op-conductor
  labels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
spec:
  serviceName: op-conductor
  replicas: 3
  minReadySeconds: 5
  # Starts all pods at once, because one pod alone has no majority and never gets ready. Updates still go one by one.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
  template:
    metadata:
      labels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
      annotations:
        kubectl.kubernetes.io/default-container: op-conductor
    spec:
      # The variables of a Service named op-conductor-0 would look like options.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 10547
        runAsGroup: 10547
        fsGroup: 10547
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
      # Sidecars stop after the conductor, so op-node keeps sequencing until the conductor has handed over.
      initContainers:
        - name: execution
          restartPolicy: Always
          args:
          - --datadir=/data
          - --http
          - --http.api=eth,net,miner
          command:
          - geth
          image: op-geth
          volumeMounts:
          - mountPath: /data
            name: chain
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
        - name: op-node
          restartPolicy: Always
          args:
          - --rpc.addr=127.0.0.1
          - --rpc.port=9545
          - --l2=http://127.0.0.1:8551
          command:
          - op-node
          image: op-node
          volumeMounts:
          - mountPath: /data
            name: chain
          workingDir: /data
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: OP_NODE_CONDUCTOR_RPC, value: "http://127.0.0.1:8547"}
            - {name: OP_NODE_CONDUCTOR_ENABLED, value: "true"}
            - {name: OP_NODE_SEQUENCER_ENABLED, value: "true"}
            - {name: OP_NODE_SEQUENCER_STOPPED, value: "true"}
            - {name: OP_NODE_RPC_ENABLE_ADMIN, value: "true"}
      containers:
        - name: op-conductor
          image: "op-conductor"
          imagePullPolicy: IfNotPresent
          command: [op-conductor]
          args:
            - "--consensus.addr=0.0.0.0"
            - "--consensus.port=50050"
            - "--execution.rpc=http://127.0.0.1:8545"
            - "--healthcheck.interval=1"
            - "--healthcheck.min-peer-count=1"
            - "--healthcheck.unsafe-interval=10"
            - "--metrics.enabled=true"
            - "--node.rpc=http://127.0.0.1:9545"
            - "--raft.initial-members=op-conductor-0=op-conductor-0:50050,op-conductor-1=op-conductor-1:50050,op-conductor-2=op-conductor-2:50050"
            - "--raft.optional-members=op-conductor-3=op-conductor-3:50050,op-conductor-4=op-conductor-4:50050"
            - "--raft.server.id=$(POD_NAME)"
            - "--raft.start-active=false"
            - "--raft.storage.dir=/var/lib/op-conductor"
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            # Not a flag, because conductorctl reads it too.
            - {name: OP_CONDUCTOR_RPC_PORT, value: "8547"}
            # Without this Secret the pod starts all the same, and conductorctl doctor says that it does not ask L1.
            - {name: OP_CONDUCTOR_L1_RPC, valueFrom: {secretKeyRef: {name: "op-conductor-l1", key: l1-rpc, optional: true}}}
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
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 500m
              memory: 256Mi
          volumeMounts:
            - {name: raft, mountPath: /var/lib/op-conductor}
            - {name: run, mountPath: /run/op-conductor}
      volumes:
        - {name: run, emptyDir: {medium: Memory}}
  volumeClaimTemplates:
    # Each block is written here before it is acknowledged. Use a fast class, not a network file system.
    - metadata: {name: raft}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
    - metadata:
        name: chain
      spec:
        accessModes:
        - ReadWriteOnce
        resources:
          requests:
            storage: 500Gi
