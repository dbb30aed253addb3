# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# Three etcd members, each with its data on its own disk, keep every acknowledged key. With
# `--var options=--unsafe-no-fsync` they do not. Needs root, and this computer's etcd and etcdctl.
lab: 6
name: etcd
about: Three etcd members lose no acknowledged key, even if all lose power at once

vars:
  options: { default: "" }

backend: { default: local }

networks:
  lan: { subnet: 10.10.1.0/24 }

defaults: { networks: [lan] }

nodes:
  n[1-3]:
    address: "10.10.1.{i}"
    own-disk: /srv/etcd
    cmd: >-
      etcd --name n{i} --data-dir /srv/etcd/data ${var.options}
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://10.10.1.{i}:2379
      --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://10.10.1.{i}:2380
      --initial-cluster n1=http://10.10.1.1:2380,n2=http://10.10.1.2:2380,n3=http://10.10.1.3:2380
    healthcheck: { test: etcdctl endpoint health }
  cli:
    kind: client
    env: { ETCDCTL_ENDPOINTS: "10.10.1.1:2379,10.10.1.2:2379,10.10.1.3:2379" }

# etcd needs no failover cluster, so this may be left out. Its timers set the length of the faults.
cluster:
  name: CLU1
  address: 10.10.1.100
  members: ["n[1-3]"]
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }

workload:
  - name: keys
    from: cli
    kind: command
    write: etcdctl put numbers/{n} {n}
    read: etcdctl get --prefix numbers/ --print-value-only
    verify: no-lost-ack
    timeout: 2s

scenario:
  - drill: { nodes: "n*" }
