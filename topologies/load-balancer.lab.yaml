lab: 6
name: load-balancer
about:
  title: Addresses behind a load balancer, and two that share a probe port
  level: intermediate
  objectives: [ProbePort, the delay of probes, error 10048]

networks:
  vnet: { subnet: 10.0.0.0/24, load-balancer: true }
nodes:
  n[1-2]: { networks: [vnet] }
  web: { kind: client, networks: [vnet] }
cluster:
  name: CLU1
  address: 10.0.0.100
  witness: { cloud: account }
  roles:
    shop:
      PreferredOwners: [n1]
      resources:
        ip: { type: IP Address, address: 10.0.0.101, properties: { ProbePort: 59999 } }
    pay:
      PreferredOwners: [n2]
      resources:
        ip: { type: IP Address, address: 10.0.0.102, properties: { ProbePort: 59998 } }
workload:
  - { name: buyer, from: web, kind: connect, target: shop/ip }

scenario:
  - name: clients wait for the probes after a move
    do: move
    role: shop
    to: n2
    expect:
      - { role: shop, is: online, node: n2 }
      - { workload: buyer, pause: { at-least: 10s, at-most: 17s } }
  - { do: move, role: shop, to: n1 }

  - name: a new port acts after a restart
    steps:
      - { do: set, resource: pay/ip, property: ProbePort, value: 59999 }
      - { do: offline, role: pay }
      - { do: online, role: pay, expect: { role: pay, is: online, node: n2 } }

  - name: two addresses with one port cannot be on one node
    fault: { node: n1, do: power-off }
    expect:
      - { event: 1069, within: 2m }
      - { role: shop, is: failed, within: 5m }
      - { role: pay, is: online }
