lab: 6
name: isolated-node
about:
  title: A node that loses its networks keeps its virtual machines for a while
  level: intermediate
  objectives:
    - an isolated node is no member, and what runs on it goes on unmonitored
    - it has its virtual machines back when it joins in time
    - otherwise they fail over when the period ends
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-3]: { networks: [lan] }
cluster:
  name: CLU1
  address: 10.10.1.100
  witness: none
  resiliency: { level: always, period: 4m }
  roles:
    vm1:
      owners: { preferred: [n3] }
      resources:
        machine: { type: virtual-machine }
    app:
      owners: { preferred: [n3] }
      resources:
        prog: { type: generic-application, command: sleep 1000000 }
scenario:
  - name: form
    expect:
      - { role: vm1, is: online, node: n3, within: 60s }
      - { role: app, is: online, node: n3, within: 60s }
  - name: a short loss
    fault: { partition: { between: [[n1, n2], n3] }, for: 2m }
    expect:
      - { node: n3, is: isolated, once: true, within: 60s }
      - { role: app, is: online, node: changed, once: true, within: 60s }
      - { role: vm1, is: online, node: n3, for: 90s }
      - { event: 1673, node: n1, within: 60s }
      - { event: 1681, node: n1, within: 60s }
  - name: it comes back
    run: 2m
    expect:
      - { node: n3, is: up, within: 2m }
      - { role: vm1, is: online, node: n3, within: 60s }
      - { event: 1680, node: n1 }
      - { event: 1682, node: n1 }
  - name: a long loss
    fault: { partition: { between: [[n1, n2], n3] }, for: 20m }
    then:
      - run: 4m
      - expect: { role: vm1, is: online, node: n3, once: true }
      - expect: { role: vm1, is: online, node: changed, within: 60s }
  - name: the end
    run: 20m
    expect:
      - { node: all, is: up }
      - { role: vm1, is: online, owners: { at-most: 1 } }
