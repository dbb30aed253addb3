lab: 2
name: command
networks: { lan: { subnet: 10.8.0.0/24 } }
nodes:
  n1:  { networks: [lan] }
  cli: { kind: client, networks: [lan] }
cluster: { name: CLU1, address: 10.8.0.100 }
workload:
  - name: rows
    from: cli
    kind: command
    write: "flock lock sh -c 'echo {n} >> rows'"
    read: cat rows
    timeout: 1m
    verify: no-lost-ack
scenario:
  - expect: { workload: rows, pause: { at-most: 1h }, within: 3m }
  - { do: exec, node: cli, command: cat rows }
  - { do: exec, node: cli, command: flock lock sleep 1 }
  - { name: tested, expect: { workload: rows, pause: { at-most: 10m } } }
