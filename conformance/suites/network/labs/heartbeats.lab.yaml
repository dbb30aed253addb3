# For heartbeats.sh: the cluster service of n2 is stopped for longer than detection takes, and then
# n3 loses power.
lab: 6
name: heartbeats
vars: { marks: { default: . } }
backend: { local: { expose: tun } }
networks:
  lan: { subnet: 10.10.1.0/24 }
nodes:
  n[1-3]: { networks: [lan] }
cluster:
  name: CLU1
  address: 10.10.1.100
  heartbeat: { same-subnet: { every: 250ms, missed: 12 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
scenario:
  - expect: { node: all, is: up, within: 1m }
  - { do: set, property: ClusSvcHangTimeout, value: 8, run: 2s }
  - { do: exec, node: n1, command: "date +%s.%N >${var.marks}/healthy" }
  - do: exec
    node: n2
    command: 'pkill -STOP -f "^[^ ]+ node .*$PWD"'
    expect: { node: all, is: up, for: 5s }
  - { do: exec, node: n1, command: "date +%s.%N >${var.marks}/stopped", run: 1s }
  - name: the-watchdog-ends-it
    expect: { node: n2, is: down, within: 1m }
  - fault: { node: n3, do: power-off }
    expect: { node: n3, is: down, once: true, within: 1m }
