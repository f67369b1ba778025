# Copy this file. Fill in your images, and add the flags and volumes of your chain. values.yaml explains all values.
image: op-conductor
# For a new chain, set this to true until it runs.
startActive: false
# kubectl create secret generic op-conductor-l1 --from-file=l1-rpc, where that file has the URL of L1.
l1Secret: op-conductor-l1
opNode:
  container:
    image: op-node
    command: [op-node]
    args: [--rpc.addr=127.0.0.1, --rpc.port=9545, "--l2=http://127.0.0.1:8551"]
    workingDir: /data
    volumeMounts: [{name: chain, mountPath: /data}]
execution:
  container:
    image: op-geth
    command: [geth]
    args: [--datadir=/data, --http, "--http.api=eth,net,miner"]
    volumeMounts: [{name: chain, mountPath: /data}]
ports:
  - {name: gossip, port: 9222}
volumeClaimTemplates:
  - metadata: {name: chain}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 500Gi}}
