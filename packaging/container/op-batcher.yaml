# op-batcher for a chain whose sequencers run in Kubernetes. docs/containers.md creates the two Secrets.
# Fill in your image, and list every pod that may sequence in CONDUCTORS.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: op-batcher
spec:
  # Two instances would compete for the nonces of one L1 account, so an update stops the old one first.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: op-batcher}
  template:
    metadata:
      labels: {app: op-batcher}
    spec:
      # By default, a pod stays on a dead node for five minutes.
      tolerations:
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      # op-batcher stores nothing, and an orderly stop can take minutes.
      terminationGracePeriodSeconds: 5
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: op-batcher
          image: op-batcher
          command: [op-batcher]
          args:
            - --data-availability-type=blobs
            # This is a third of the usual sequencing window, which leaves eight hours for a repair.
            - --max-channel-duration=1200
            - --rpc.addr=127.0.0.1
          env:
            - {name: OP_BATCHER_PRIVATE_KEY, valueFrom: {secretKeyRef: {name: op-batcher, key: batcher-key}}}
            - {name: OP_BATCHER_L1_ETH_RPC, valueFrom: {secretKeyRef: {name: op-conductor-l1, key: l1-rpc}}}
            - {name: TOKEN, valueFrom: {secretKeyRef: {name: op-batcher, key: batcher-token}}}
            - name: CONDUCTORS
              value: "http://any:$(TOKEN)@op-conductor-0:8547,http://any:$(TOKEN)@op-conductor-1:8547,\
                http://any:$(TOKEN)@op-conductor-2:8547"
            - {name: OP_BATCHER_ROLLUP_RPC, value: $(CONDUCTORS)}
            - {name: OP_BATCHER_L2_ETH_RPC, value: $(CONDUCTORS)}
          resources:
            requests: {cpu: 250m, memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
