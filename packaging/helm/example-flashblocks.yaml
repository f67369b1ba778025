# Adds rollup-boost, op-rbuilder and flashblocks to the other two examples:
#
#   helm ... --values example.yaml --values example-chain.yaml --values example-flashblocks.yaml
#
# In each pod, op-node drives op-reth and the builder through rollup-boost, and the conductor relays the flashblocks. Point
# your WebSocket proxies at ws://op-conductor-0:8546/ws and the same URL of the other pods (docs/flashblocks.md).
#
# Copy this file, and fill in your images, the block time and the peer IDs. Helm replaces a list instead of merging it, so
# the arguments are repeated here. Each op-reth needs a private key in hex, without a newline:
#
#   kubectl create secret generic op-reth --from-file=p2p-0,p2p-1,p2p-2
#
# The relay and the execution clients' peer ports have no authentication, so consider networkPolicy.
options:
  rollup-boost.enabled: true
  rollupboost.ws-url: ws://127.0.0.1:1112
  websocket.server-port: 8546
  # rollup-boost cannot serve txpool_status, which the warning of empty blocks needs.
  healthcheck.execution-p2p-rpc-url: http://127.0.0.1:8545
ports:
  - {name: gossip, port: 9222}
  - {name: execution-p2p, port: 30303}
  - {name: flashblocks, port: 8546}
  - {name: op-node-metrics, port: 7301}
volumes:
  - {name: engine, emptyDir: {medium: Memory}}
  - {name: config, configMap: {name: chain-config}}
  - {name: keys, secret: {secretName: op-node, defaultMode: 0440}}
  - {name: execution-keys, secret: {secretName: op-reth, defaultMode: 0440}}
execution:
  # The conductor checks rollup-boost here, and op-batcher's miner_setMaxDASize reaches the builder too. engine.rpc
  # stays with op-reth.
  url: http://127.0.0.1:8081
  container:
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
      # docs/transactions.md explains these four flags, and those that peers need on IPv6.
      - --no-persist-peers
      - --txpool.nolocals
      - --txpool.max-account-slots=256
      - --builder.interval=100ms
      - --p2p-secret-key=/keys/p2p-$(POD_INDEX)
      # The builders receive transactions and missed blocks from these peers. op-reth p2p enode p2p-0 prints ENODE_0.
      # If op-node follows op-supernode, add the supernode's execution client (docs/clients.md).
      - &peers --trusted-peers=enode://ENODE_0@op-conductor-0:30303,enode://ENODE_1@op-conductor-1:30303,enode://ENODE_2@op-conductor-2:30303
    volumeMounts:
      - {name: chain, mountPath: /data}
      - {name: engine, mountPath: /engine}
      - {name: config, mountPath: /config}
      - {name: execution-keys, mountPath: /keys}
extraContainers:
  - name: builder
    image: op-rbuilder
    args:
      - node
      - --chain=/config/genesis.json
      # This is a second copy of the chain, so size the volume for both.
      - --datadir=/data/builder
      - --log.file.max-files=0
      # All containers of a pod share its ports, so these differ from those of op-reth.
      - --http
      - --http.port=8645
      - --http.api=eth,net,web3,txpool,miner
      - --authrpc.port=8651
      - --authrpc.jwtsecret=/engine/jwt.hex
      - --port=30304
      - --disable-discovery
      - --nat=none
      - *peers
      # With a lower limit than op-reth, the builder would drop transactions that op-reth has accepted.
      - --txpool.max-account-slots=256
      - --txpool.nolocals
      - --no-persist-peers
      # The block_time of rollup.json, in milliseconds.
      - --rollup.chain-block-time=2000
      - --flashblocks.enabled
      - --flashblocks.port=1111
    securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    volumeMounts:
      - {name: chain, mountPath: /data}
      - {name: engine, mountPath: /engine}
      - {name: config, mountPath: /config}
  - name: rollup-boost
    image: rollup-boost
    args:
      - --rpc-port=8081
      - --l2-url=http://127.0.0.1:8551
      - --l2-jwt-path=/engine/jwt.hex
      - --builder-url=http://127.0.0.1:8651
      - --builder-jwt-path=/engine/jwt.hex
      # With the default of 60 s, a restarted pod could stay unhealthy for a minute after it has caught up.
      - --health-check-interval=1
      - --flashblocks
      - --flashblocks-builder-url=ws://127.0.0.1:1111
      - --flashblocks-port=1112
    securityContext: *restricted
    volumeMounts: [{name: engine, mountPath: /engine}]
opNode:
  container:
    args:
      - --rpc.addr=127.0.0.1
      - --rpc.port=9545
      - --l2=http://127.0.0.1:8081
      - --l2.jwt-secret=/engine/jwt.hex
      - --rollup.config=/config/rollup.json
      # Once rollup.json has a lagoon_time, op-node needs this flag even without interop, unless the chain is in the
      # superchain registry. Add dependencies.json to chain-config, with {"dependencies":{"CHAIN_ID":{}}} in it.
      # - --interop.dependency-set=/config/dependencies.json
      - --p2p.no-discovery
      # This is an empty list. Without it, op-node starts only if it can resolve the names of public bootnodes.
      - --p2p.bootnodes=,
      - --p2p.priv.path=/keys/p2p-$(POD_INDEX)
      - --p2p.static=/dns4/op-conductor-0/tcp/9222/p2p/PEER_0,/dns4/op-conductor-1/tcp/9222/p2p/PEER_1,/dns4/op-conductor-2/tcp/9222/p2p/PEER_2
      # The conductor has op-node's default port, 7300.
      - --metrics.enabled
      - --metrics.port=7301
