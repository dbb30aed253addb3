# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# Other cluster software on a lab's machines: CTDB moves three addresses between three nodes. It
# survives the loss of a node, but fails the last step: after a split two nodes answer for one
# address, although there is a cluster lock. CTDB's own timers are `--var keepalive=5 --var
# drop=120`. Needs root, and this computer's ctdb, ethtool and arping.
lab: 6
name: ctdb
about: CTDB survives the loss of a node, but a split leaves an address on two nodes

vars:
  keepalive: { type: int, default: 1, min: 1 }
  drop: { type: int, default: 30, min: 1 }

backend: { default: local, local: { expose: tun } }

networks:
  lan: { subnet: 10.10.1.0/24 }
  private: { subnet: 10.10.2.0/24 }

nodes:
  n[1-3]:
    networks: [lan, private]
    addresses: { private: "10.10.2.{i}" }
    cmd: ./ctdb-node start ${var.keepalive} ${var.drop}
    healthcheck: { test: setsid -w ctdb -T 2 nodestatus all, interval: 2s, retries: 60 }
  cli: { kind: client, networks: [lan] }

scenario:
  - expect: { exec: ./ctdb-node one-owner, node: cli, within: 1m }
  - name: a node loses power
    fault: { node: n3, do: power-off }
    expect: { exec: ./ctdb-node one-owner, node: cli, within: 1m, for: 5s }
  - do: heal
    expect: { exec: setsid -w ctdb -T 2 nodestatus all, node: n3, within: 2m }
  - expect: { exec: ip address show lan | grep secondary, node: n3, within: 1m }
  - name: the private network is split
    fault: { partition: { between: [[n1, n2], [n3]], networks: private } }
    expect: { exec: ./ctdb-node one-owner, node: cli, for: 1m }
