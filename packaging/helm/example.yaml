# Copy this file. Fill in your images, and add the flags and volumes of your chain. values.yaml explains all values.
image: op-conductor
# For a new chain, set this to true until it runs.
startActive: false
# kubectl create secret generic op-conductor-l1 --from-file=l1-rpc, where that file has the URL of L1.
l1Secret: op-conductor-l1
# docs/containers.md creates this Secret, which has the JWT secret. Also set tlsSecret to it, to enable mTLS.
tokenSecret: keys
options:
  # Timestamps with milliseconds. With whole seconds, all lines of a failover have the same time.
  log.format: logfmtms
opNode:
  container:
    image: op-node
    command: [op-node]
    args: [--rpc.addr=127.0.0.1, --rpc.port=9545, "--l2=http://127.0.0.1:8551"]
    workingDir: /data
    volumeMounts: [{name: chain, mountPath: /data}]
execution:
  container:
    image: op-reth
    command: [op-reth]
    # Add --chain, or op-reth runs OP Mainnet. It would write log files to a home directory, which the pod's user lacks.
    # The conductor needs web3 to check hard forks, and txpool to detect empty blocks. op-batcher needs miner to throttle.
    args: [node, --datadir=/data/op-reth, --log.file.max-files=0, --http, "--http.api=eth,net,web3,txpool,miner"]
    volumeMounts: [{name: chain, mountPath: /data}]
ports:
  - {name: gossip, port: 9222}
volumeClaimTemplates:
  - metadata: {name: chain}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 500Gi}}
