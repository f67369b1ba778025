apiVersion: v2
name: op-conductor
description: Sequencers of an OP Stack chain that keep producing blocks when one of them fails
version: 0.7.0
# For sidecar containers.
kubeVersion: ">=1.29.0-0"
