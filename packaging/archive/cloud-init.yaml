#cloud-config
# Sets up one member at the first boot. Make the keys once, on your own machine:
#
#   umask 077 && bin/conductorctl pki init keys && openssl rand -hex 32 > keys/jwt.hex
#   bin/conductorctl pki issue seq-1 keys        # for each member
#
# Give each machine only its own certificate and key, never ca.key. Programs on a machine can often read its user data,
# so fetch the keys from a secret store if you have one.
#
# The machine needs op-node, and the archive at /opt/op-conductor.tar.gz: from its image, or from an earlier command.
write_files:
  - path: /root/setup/answers
    permissions: "0600"
    content: |
      ID=seq-1
      MEMBERS=seq-1=10.0.0.1:50050,seq-2=10.0.0.2:50050,seq-3=10.0.0.3:50050
      KEYS=/root/setup/keys
      NODE_COMMAND=/usr/local/bin/op-node --sequencer.enabled --rpc.enable-admin --rpc.addr=127.0.0.1 \
          MORE-FLAGS
      OP_NODE_P2P_SEQUENCER_KEY=SEQUENCER-KEY
      SET=metrics.enabled=true
  # Each content is the output of: base64 -w0 keys/FILE
  - {path: /root/setup/keys/ca.crt, permissions: "0600", encoding: b64, content: BASE64-OF-ca.crt}
  - {path: /root/setup/keys/jwt.hex, permissions: "0600", encoding: b64, content: BASE64-OF-jwt.hex}
  - {path: /root/setup/keys/seq-1.crt, permissions: "0600", encoding: b64, content: BASE64-OF-seq-1.crt}
  - {path: /root/setup/keys/seq-1.key, permissions: "0600", encoding: b64, content: BASE64-OF-seq-1.key}
runcmd:
  - tar -xzf /opt/op-conductor.tar.gz -C /root/setup --strip-components=1
  - /root/setup/install --yes --answers /root/setup/answers && rm -r /root/setup
