# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# Machines with adapters of their own. On backend `local`, as root, each is a network namespace with
# TAP devices and the cluster's virtual adapter; addresses of roles can be pinged from the client:
# `looksalive exec cli -- ping 10.70.1.101`. The scenario takes about ten seconds of real time.
lab: 6
name: virtual-nics
about:
  title: An address moves while a client watches it (ten seconds on the wall clock, root)
  level: intermediate
  objectives: [virtual adapter, gratuitous ARP, duplicate addresses, failover as a client sees it]

backend:
  local: { expose: tun }

networks:
  lan:   { subnet: 10.70.1.0/24, role: cluster-and-client }
  heart: { subnet: 10.70.2.0/24, role: cluster }

nodes:
  n[1-3]: { networks: [lan, heart] }
  cli:    { networks: [lan], address: 10.70.1.9 }

cluster:
  name: CLU10
  members: ["n[1-3]"]
  address: 10.70.1.100
  service-restart: 2s
  heartbeat:
    same-subnet: { every: 100ms, missed: 5 }
  # Addresses and programs of a lost node wait until it has certainly stopped.
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  roles:
    app:
      resources:
        ip:
          type: ip-address
          address: 10.70.1.101
          policy: { poll: { looks-alive: 500ms, is-alive: 2s } }
        name: { type: network-name, name: APP, depends: ip }

# What the client sees all the time, and the report says: by echo requests, and by connections to
# the echo service that each machine has.
workload:
  - { name: pings, from: cli, kind: ping, target: app/ip }
  - { name: calls, from: cli, kind: connect, target: app/ip, every: 200ms }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 20s }
      - { role: "*", is: online, within: 20s }
      - { role: app, owners: { at-most: 1 }, always: true }

  # What goes through the virtual adapter takes the other network.
  - name: lose-a-network
    fault: { network: heart, do: down, for: 2s }
  - expect: { role: app, is: online, for: 2s, node: unchanged }
  - expect: { workload: pings, pause: { at-most: 500ms } }

  - name: a-node-dies
    fault: { node: owner-of(app), do: power-off, for: 5s }
  - expect: { role: app, is: online, node: changed, within: 15s }
  - expect: { node: "n*", is: up, within: 2m }
  # Detection, regroup, and what survivors wait before they take over what nobody fences.
  - expect: { workload: pings, pause: { at-most: 12s } }
  - expect: { workload: calls, pause: { at-most: 12s } }
