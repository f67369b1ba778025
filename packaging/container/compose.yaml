# Three conductors with simulated op-nodes. Run in this directory, with docker-compose 1.27 or newer or "docker compose":
#
#   docker-compose up --build --detach                        # some minutes the first time
#   docker-compose exec sequencer-1 conductorctl status       # the status page: http://127.0.0.1:8547
#   docker-compose stop sequencer-1                           # hands leadership over; undo with "start"
#   docker-compose kill sequencer-2                           # another node takes over
#   docker-compose logs --follow --tail 20
#   docker-compose down --volumes                             # removes everything
#
# To build on Debian 13, put BASE=debian:trixie-slim before the first command.

x-sequencer: &sequencer
  image: op-conductor-sim
  working_dir: /var/lib/op-conductor
  restart: unless-stopped
  # Time for the handover and for op-node to stop.
  stop_grace_period: 60s
  # Checks that the conductor answers. conductorctl wait-ready --timeout 0 checks that its node can take over.
  healthcheck:
    test: ["CMD", "conductorctl", "call", "conductor_active"]
    interval: 5s
    start_period: 10s

x-conductor: &conductor
  OP_CONDUCTOR_RAFT_INITIAL_MEMBERS: sequencer-1=sequencer-1:50050,sequencer-2=sequencer-2:50050,sequencer-3=sequencer-3:50050
  # Only for a new chain. Without it, the new cluster waits for conductorctl unpause.
  OP_CONDUCTOR_RAFT_START_ACTIVE: "true"
  OP_CONDUCTOR_CONSENSUS_ADDR: 0.0.0.0
  OP_CONDUCTOR_CONSENSUS_PORT: "50050"
  # Without tokens, the other containers and the published port may call Go's methods. In production, set OP_CONDUCTOR_RPC_JWT_SECRET.
  OP_CONDUCTOR_RPC_ADDR: 0.0.0.0
  OP_CONDUCTOR_RPC_PORT: "8547"
  OP_CONDUCTOR_NODE_RPC: http://127.0.0.1:9545
  OP_CONDUCTOR_EXECUTION_RPC: http://127.0.0.1:8545
  # The simulator serves L1 here. A real URL with a key belongs into an env_file that only you can read.
  OP_CONDUCTOR_L1_RPC: http://127.0.0.1:9545/l1
  OP_CONDUCTOR_HEALTHCHECK_INTERVAL: "1"
  OP_CONDUCTOR_HEALTHCHECK_UNSAFE_INTERVAL: "10"
  OP_CONDUCTOR_HEALTHCHECK_MIN_PEER_COUNT: "1"
  OP_CONDUCTOR_LOG_FORMAT: logfmtms

services:
  sequencer-1:
    <<: *sequencer
    # Builds the image for all services. Newer versions build in parallel, so a second build would fail on the image's name.
    build:
      context: ../..
      dockerfile: packaging/container/Dockerfile
      target: sim
      args:
        BASE: "${BASE:-debian:bookworm-slim}"
    hostname: sequencer-1
    environment:
      <<: *conductor
      OP_CONDUCTOR_RAFT_SERVER_ID: sequencer-1
    command: ["op-conductor", "--", "op-node-sim", "--name=sequencer-1", "--data-dir=op-node", "--rpc.addr=0.0.0.0", "--rpc.port=9545",
              "--el.port=8545", "--genesis-time=1750000000", "--peer=http://sequencer-2:9545", "--peer=http://sequencer-3:9545"]
    volumes: ["sequencer-1:/var/lib/op-conductor"]
    ports: ["127.0.0.1:8547:8547"]

  sequencer-2:
    <<: *sequencer
    hostname: sequencer-2
    environment:
      <<: *conductor
      OP_CONDUCTOR_RAFT_SERVER_ID: sequencer-2
    command: ["op-conductor", "--", "op-node-sim", "--name=sequencer-2", "--data-dir=op-node", "--rpc.addr=0.0.0.0", "--rpc.port=9545",
              "--el.port=8545", "--genesis-time=1750000000", "--peer=http://sequencer-1:9545", "--peer=http://sequencer-3:9545"]
    volumes: ["sequencer-2:/var/lib/op-conductor"]

  sequencer-3:
    <<: *sequencer
    hostname: sequencer-3
    environment:
      <<: *conductor
      OP_CONDUCTOR_RAFT_SERVER_ID: sequencer-3
    command: ["op-conductor", "--", "op-node-sim", "--name=sequencer-3", "--data-dir=op-node", "--rpc.addr=0.0.0.0", "--rpc.port=9545",
              "--el.port=8545", "--genesis-time=1750000000", "--peer=http://sequencer-1:9545", "--peer=http://sequencer-2:9545"]
    volumes: ["sequencer-3:/var/lib/op-conductor"]

volumes:
  sequencer-1:
  sequencer-2:
  sequencer-3:
