# Completes example.yaml for op-node and op-reth: helm ... --values example.yaml --values example-chain.yaml
# Copy it, and fill in your images and the peer IDs. It needs the L1 Secret of example.yaml, and these two objects:
#
#   kubectl create configmap chain-config --from-file=genesis.json --from-file=rollup.json
#   kubectl create secret generic op-node --from-file=l1-beacon,sequencer-key,p2p-0,p2p-1,p2p-2
#
# l1-beacon has a URL, and the other files a private key in hex, all without a newline. A ConfigMap holds only 1 MiB, so
# put a larger genesis.json into the image, or download it in an init container.
options:
  engine.rpc: http://127.0.0.1:8551
  engine.jwt-secret: /engine/jwt.hex
volumeMounts: [{name: engine, mountPath: /engine, readOnly: true}]
volumes:
  - {name: engine, emptyDir: {medium: Memory}}
  - {name: config, configMap: {name: chain-config}}
  - {name: keys, secret: {secretName: op-node, defaultMode: 0440}}
initContainers:
  - name: init
    image: op-conductor
    command: [sh, -ec, 'od -An -N32 -tx1 /dev/urandom | tr -d " \n" > /engine/jwt.hex']
    securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    volumeMounts: [{name: engine, mountPath: /engine}]
execution:
  container:
    # This gives users no access yet. docs/transactions.md explains how their transactions must reach the sequencers.
    args:
      - node
      - --chain=/config/genesis.json
      - --datadir=/data/op-reth
      - --log.file.max-files=0
      - --http
      - --http.api=eth,net,web3,txpool,miner
      - --authrpc.jwtsecret=/engine/jwt.hex
      - --disable-discovery
      - --nat=none
      # That page also explains these four flags, and those that peers need on IPv6.
      - --no-persist-peers
      - --txpool.nolocals
      - --txpool.max-account-slots=256
      - --builder.interval=100ms
    securityContext: *restricted
    volumeMounts:
      - {name: chain, mountPath: /data}
      - {name: engine, mountPath: /engine}
      - {name: config, mountPath: /config}
opNode:
  container:
    args:
      - --rpc.addr=127.0.0.1
      - --rpc.port=9545
      - --l2=http://127.0.0.1:8551
      - --l2.jwt-secret=/engine/jwt.hex
      - --rollup.config=/config/rollup.json
      # Once rollup.json has a lagoon_time, op-node needs this flag even without interop, unless the chain is in the
      # superchain registry. Add dependencies.json to chain-config, with {"dependencies":{"CHAIN_ID":{}}} in it.
      # - --interop.dependency-set=/config/dependencies.json
      - --p2p.no-discovery
      # This is an empty list. Without it, op-node starts only if it can resolve the names of public bootnodes.
      - --p2p.bootnodes=,
      - --p2p.priv.path=/keys/p2p-$(POD_INDEX)
      # op-node p2p priv2id < p2p-0 prints PEER_0.
      - --p2p.static=/dns4/op-conductor-0/tcp/9222/p2p/PEER_0,/dns4/op-conductor-1/tcp/9222/p2p/PEER_1,/dns4/op-conductor-2/tcp/9222/p2p/PEER_2
    env:
      - {name: OP_NODE_L1_ETH_RPC, valueFrom: {secretKeyRef: {name: op-conductor-l1, key: l1-rpc}}}
      - {name: OP_NODE_L1_BEACON, valueFrom: {secretKeyRef: {name: op-node, key: l1-beacon}}}
      - {name: OP_NODE_P2P_SEQUENCER_KEY, valueFrom: {secretKeyRef: {name: op-node, key: sequencer-key}}}
    securityContext: *restricted
    volumeMounts:
      - {name: chain, mountPath: /data}
      - {name: engine, mountPath: /engine}
      - {name: config, mountPath: /config}
      - {name: keys, mountPath: /keys}
