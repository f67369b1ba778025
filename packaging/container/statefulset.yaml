# op-conductor on Kubernetes (docs/containers.md). packaging/helm/render writes this file.
# Copy it. Fill in your images, and add the flags and volumes of your chain.
---
# Source: op-conductor/templates/policies.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: op-conductor
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}

---
# Source: op-conductor/templates/guard.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: op-conductor-guard
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
---
# Source: op-conductor/templates/options.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: op-conductor-options
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
data:
  reloadable.env: |
    # Written by the Helm chart.
    OP_CONDUCTOR_HEALTHCHECK_INTERVAL="1"
    OP_CONDUCTOR_HEALTHCHECK_MIN_PEER_COUNT="1"
    OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL="10"

---
# Source: op-conductor/templates/guard.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: op-conductor-guard
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [op-conductor], verbs: [get, patch]}
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [op-conductor-0, op-conductor-1, op-conductor-2, op-conductor-3, op-conductor-4]
    verbs: [delete]
---
# Source: op-conductor/templates/guard.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: op-conductor-guard
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: op-conductor-guard}
subjects: [{kind: ServiceAccount, name: op-conductor-guard}]
---
# Source: op-conductor/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: op-conductor
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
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
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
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
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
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
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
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
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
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
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: op-conductor-4}
  ports:
    - {name: consensus, port: 50050}
    - {name: rpc, port: 8547}
    - name: gossip
      port: 9222

---
# Source: op-conductor/templates/guard.yaml
# Holds a rollout while it would endanger the quorum (docs/containers.md).
apiVersion: apps/v1
kind: Deployment
metadata:
  name: op-conductor-guard
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
spec:
  # The guard is needed most when a Kubernetes node has failed.
  replicas: 2
  minReadySeconds: 5
  selector:
    matchLabels: {app.kubernetes.io/name: op-conductor-rollout, app.kubernetes.io/instance: op-conductor-guard}
  template:
    metadata:
      labels: {"app.kubernetes.io/instance":"op-conductor-guard","app.kubernetes.io/name":"op-conductor-rollout"}
    spec:
      # The variables of a Service named op-conductor-0 would look like options.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10547
        runAsGroup: 10547
        fsGroup: 10547
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: op-conductor-rollout, app.kubernetes.io/instance: op-conductor-guard}
      serviceAccountName: op-conductor-guard
      containers:
        - name: guard
          image: "op-conductor"
          command:
            - sh
            - -c
            - |
              if [ ! -s /var/run/secrets/kubernetes.io/serviceaccount/ca.crt ]; then
                  echo "The Kubernetes API's CA is missing. Set rollout.apiCaConfigMap to a ConfigMap that has it as ca.crt."
                  exit 1
              fi
              exec conductorctl rollout guard op-conductor
          # The guard is unready while a held update could look complete, so that helm --wait, Flux and Argo CD keep waiting.
          readinessProbe:
            exec: {command: [test, "!", -e, /run/rollout/unfinished]}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 1
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {"limits":{"memory":"128Mi"},"requests":{"cpu":"10m","memory":"16Mi"}}
          volumeMounts:
            - {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: run, mountPath: /run/rollout}
      volumes:
        - {name: run, emptyDir: {medium: Memory}}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: "kube-root-ca.crt"}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
---
# Source: op-conductor/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: op-conductor
  labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
spec:
  serviceName: op-conductor
  replicas: 3
  minReadySeconds: 5
  # Starts all pods at once, because one pod alone has no majority and never gets ready.
  podManagementPolicy: Parallel
  # Do not set updateStrategy: applying it would overwrite the partition, with which the guard holds a rollout.
  selector:
    matchLabels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
  template:
    metadata:
      labels: {"app.kubernetes.io/instance":"op-conductor","app.kubernetes.io/name":"op-conductor"}
      annotations:
        kubectl.kubernetes.io/default-container: op-conductor
    spec:
      # The variables of a Service named op-conductor-0 would look like options.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10547
        runAsGroup: 10547
        fsGroup: 10547
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 90
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: op-conductor, app.kubernetes.io/instance: op-conductor}
      # Sidecars stop after the conductor, so op-node keeps sequencing until the conductor has handed over.
      initContainers:
        - name: sync-files
          restartPolicy: Always
          image: "op-conductor"
          command: [sh, -c, "#!/bin/sh\n# Copies this pod's files from the Secrets and the ConfigMap in /sources to the conductor's directory, and with --watch\n# keeps them current. The pods share one template, so a mounted Secret would show the conductor the keys of all pods,\n# and Kubernetes never updates a subPath.\nset -eu\numask 077\ncd /etc/op-conductor\n\n# copy TARGET SOURCE...: uses the first source that exists. Succeeds if that changed the target.\ncopy() {\n    target=$1\n    shift\n    for source; do\n        [ -s \"/sources/$source\" ] || continue\n        cmp -s \"/sources/$source\" \"$target\" && return 1\n        mkdir -p \"$(dirname \"$target\")\" && cat \"/sources/$source\" > .new && mv .new \"$target\" && echo \"Updated $target\"\n        return\n    done\n    return 1\n}\n\n# The conductor watches certificates itself, but needs a reload for the other files.\ncopy_all() {\n    for type in crt key; do\n        copy \"tls/pod.$type\" \"tls/$POD_NAME.$type\" || true\n        copy \"tls/rpc/pod.$type\" \"rpc-tls/$POD_NAME.$type\" \"rpc-tls/tls.$type\" || true\n    done\n    copy tls/ca.crt tls/ca.crt \"tls/$POD_NAME.ca\" || true\n    copy tls/rpc/ca.crt rpc-tls/ca.crt || true\n    if copy jwt.hex tokens/jwt.hex; then touch .reload; fi\n    if copy reloadable.env options/reloadable.env; then touch .reload; fi\n}\n\ncopy_all\n[ \"${1-}\" = --watch ] || exit 0\n[ -e .complete ] || rm -f .reload\ntouch .complete\ntrap 'exit 0' TERM\nwhile true; do\n    sleep 2 &\n    wait\n    copy_all\n    # Exit code 3 means that the conductor is unreachable. Any other failure would recur until the files change.\n    if [ -e .reload ] && { conductorctl reload || [ $? != 3 ]; }; then rm .reload; fi\ndone\n", sync-files, --watch]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: OP_CONDUCTOR_RPC_PORT, value: "8547"}
          startupProbe:
            exec: {command: [test, -e, /etc/op-conductor/.complete]}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 60
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {"limits":{"memory":"128Mi"},"requests":{"cpu":"10m","memory":"16Mi"}}
          volumeMounts:
            - {name: run, mountPath: /run/op-conductor}
            - {name: conductor-files, mountPath: /etc/op-conductor}
            - {name: tokens, mountPath: /sources/tokens}
        - name: execution
          restartPolicy: Always
          args:
          - node
          - --datadir=/data/op-reth
          - --log.file.max-files=0
          - --http
          - --http.api=eth,net,web3,txpool,miner
          command:
          - op-reth
          image: op-reth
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
            - {name: CONDUCTOR_TOKEN, valueFrom: {secretKeyRef: {name: "keys", key: node-token}}}
            - {name: OP_NODE_CONDUCTOR_RPC, value: "http://any:$(CONDUCTOR_TOKEN)@127.0.0.1:8547"}
            - {name: OP_NODE_CONDUCTOR_ENABLED, value: "true"}
            - {name: OP_NODE_SEQUENCER_ENABLED, value: "true"}
            - {name: OP_NODE_SEQUENCER_STOPPED, value: "true"}
            - {name: OP_NODE_RPC_ENABLE_ADMIN, value: "true"}
      containers:
        - name: op-conductor
          image: "op-conductor"
          command: [op-conductor]
          args:
            - "--consensus.addr=0.0.0.0"
            - "--consensus.port=50050"
            - "--execution.rpc=http://127.0.0.1:8545"
            - "--healthcheck.interval=1"
            - "--healthcheck.min-peer-count=1"
            - "--healthcheck.unsafe-interval=10"
            - "--log.format=logfmtms"
            - "--metrics.enabled=true"
            - "--node.rpc=http://127.0.0.1:9545"
            - "--raft.initial-members=op-conductor-0=op-conductor-0:50050,op-conductor-1=op-conductor-1:50050,op-conductor-2=op-conductor-2:50050"
            - "--raft.optional-members=op-conductor-3=op-conductor-3:50050,op-conductor-4=op-conductor-4:50050"
            - "--raft.server.id=$(POD_NAME)"
            - "--raft.start-active=false"
            - "--raft.storage.dir=/var/lib/op-conductor"
            - "--rpc.jwt-secret=/etc/op-conductor/jwt.hex"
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
            # The guard must end a hold before all pods count as ready, or kubectl rollout status would return early.
            successThreshold: 4
          imagePullPolicy: IfNotPresent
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
            - {name: conductor-files, mountPath: /etc/op-conductor}
      volumes:
        - {name: run, emptyDir: {medium: Memory}}
        - {name: conductor-files, emptyDir: {medium: Memory}}
        - {"name":"tokens","secret":{"defaultMode":288,"secretName":"keys"}}
  volumeClaimTemplates:
    # Each block is written here before it is acknowledged. Use a fast class, not a network file system.
    - metadata: {name: raft}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 17Gi}}
    - metadata:
        name: chain
      spec:
        accessModes:
        - ReadWriteOnce
        resources:
          requests:
            storage: 500Gi
