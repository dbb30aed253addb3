# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# Three nodes with everything short, for backends on the wall clock: heartbeats find a lost node
# within half a second, checks find a dead program within one. `looksalive up` makes it in less than
# a second, a failover takes two to three, and the scenario about ten of real time.
lab: 6
name: real-time
about:
  title: Three nodes that fail over while you watch (ten seconds on the wall clock)
  level: beginner
  objectives: [failover by process, two networks, restart of a program, real time]

networks:
  lan:   { subnet: 10.90.1.0/24, role: cluster-and-client }
  heart: { subnet: 10.90.2.0/24, role: cluster }

nodes:
  n[1-3]: { networks: [lan, heart] }

storage:
  san: { kind: iscsi, luns: { data: 64MiB } }

cluster:
  name: CLU9
  address: 10.90.1.100
  service-restart: 2s
  heartbeat:
    same-subnet: { every: 100ms, missed: 5 }
  # Addresses and programs of a lost node wait until it has certainly stopped.
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  roles:
    app:
      resources:
        ip:   { type: ip-address, address: 10.90.1.101 }
        name: { type: network-name, name: APP, depends: ip }
        prog:
          type: generic-application
          command: sleep 3600
          depends: name
          policy:
            restart: { delay: 100ms }
            poll: { looks-alive: 500ms, is-alive: 2s }
    fs1:
      resources:
        disk: { type: physical-disk, lun: san/data, policy: { poll: { looks-alive: 1s, is-alive: 5s } } }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 20s }
      - { role: "*", is: online, within: 20s }
      - { role: app, owners: { at-most: 1 }, always: true }

  # Without one of two networks nothing happens but that the other carries everything.
  - name: lose-a-network
    fault: { network: heart, do: down, for: 2s }
  - expect: { role: app, is: online, for: 2s, node: unchanged }

  - name: a-program-dies
    fault: { resource: app/prog, do: fail }
  - expect: { resource: app/prog, is: failed, once: true, within: 5s }
  - expect: { role: app, is: online, node: unchanged, within: 10s }

  - name: a-node-dies
    fault: { node: owner-of(app), do: power-off, for: 5s }
  - expect: { role: app, is: online, node: changed, within: 10s }
  - expect: { role: fs1, is: online, within: 20s }
  - expect: { node: all, is: up, within: 2m }
