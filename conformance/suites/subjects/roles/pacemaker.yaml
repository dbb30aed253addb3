lab: 6
name: peers
networks:
  lan: { subnet: 10.95.0.0/24 }
nodes:
  p[1-2]: { networks: [lan] }
  operator: { kind: client, networks: [lan] }
cluster:
  name: peers
  address: 10.95.0.99
  roles:
    web:
      resources:
        ip: { type: ip-address, address: 10.95.0.100 }
        server: { type: generic-application, command: server, depends: ip }
workload:
  - { name: tcp, from: operator, kind: connect, target: web, port: 8080 }
  - name: numbers
    from: operator
    kind: command
    write: curl -fsm 1 -X POST 10.95.0.100:8080/{n}
    read: curl -fsm 1 10.95.0.100:8080
    verify: no-lost-ack
scenario:
  - { do: move, role: web, to: p2, expect: { role: web, is: online, node: p2 } }
  - { do: drain, node: p2, expect: { role: web, is: online, node: p1 } }
  - { do: resume, node: p2 }
  - expect: { workload: tcp, pause: { at-most: 30s } }
