# bank.py as the command of a machine, with its data on that machine.
lab: 6
name: own-disk
vars:
  design: { default: no-lost-ack }
  flaw: { default: none }
  data: { default: . }
backend: { default: local }
networks: { lan: { subnet: 10.10.1.0/24 } }
defaults: { networks: [lan] }
nodes:
  n1: {}
  cli: { kind: client }
  bank:
    kind: client
    own-disk: /srv/named
    env: { DESIGN: "${var.design}" }
    cmd: ./bank.py ${var.data} ${var.flaw}
    healthcheck: { test: "curl -fs --noproxy '*' localhost:8080" }
cluster:
  name: CLU1
  address: 10.10.1.100
  members: [n1]
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
workload:
  - name: numbers
    from: cli
    kind: command
    write: curl -fsS --noproxy '*' -X POST bank:8080/{n}
    read: curl -fsS --noproxy '*' bank:8080
    verify: ${var.design}
    timeout: 2s
scenario:
  - drill: { nodes: bank, rounds: [power-off] }
