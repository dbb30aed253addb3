lab: 6
name: command
networks: { lan: { subnet: 10.8.0.0/24 } }
nodes:
  n1:  { networks: [lan] }
  cli: { kind: client, networks: [lan] }
cluster:
  name: CLU1
  address: 10.8.0.100
  roles: { app: { resources: { prog: { type: generic-application, command: sleep 999 } } } }
workload:
  - name: rows
    from: cli
    kind: command
    write: "flock lock sh -c 'echo {n} >> rows'"
    read: cat rows
    timeout: 1m
    verify: no-lost-ack
scenario:
  - expect: { exec: test -s rows, node: cli, within: 3m }
  - { do: exec, node: cli, command: cat rows }
  # Without a failure, a verified workload is inconclusive.
  - { fault: { resource: app/prog, do: fail }, expect: { role: app, is: online, within: 3m } }
  - { do: exec, node: cli, command: flock lock sleep 1 }
  - { name: tested, expect: { workload: rows, pause: { at-most: 10m } } }
