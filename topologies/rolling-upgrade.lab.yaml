# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# A cluster of 2016 becomes one of 2019, node by node, while its role goes on. The cluster behaves
# like the older release until an administrator raises its functional level; after that there is no
# way back for a node of the older one.
lab: 6
name: rolling-upgrade
about:
  title: Rolling upgrade from Windows Server 2016 to 2019
  level: intermediate
  objectives:
    - drain, upgrade and resume one node at a time
    - which releases may meet in one cluster
    - what the functional level is for, and that raising it is one way

networks:
  lan: { subnet: 10.30.1.0/24, role: cluster-and-client }

nodes:
  n[1-3]: { networks: [lan] }

cluster:
  name: CLU1
  address: 10.30.1.100
  release: 2016
  roles:
    app:
      resources:
        ip:   { type: ip-address, address: 10.30.1.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }

scenario:
  - name: form
    expect:
      - { node: all, is: up, within: 60s }
      - { role: app, is: online, within: 60s }
      - { cluster: mixed-version, is: false, within: 60s }

  - name: the first node
    steps:
      - { do: drain, node: n1 }
      - expect: { role: app, is: online, node: [n2, n3], within: 60s }
      - { do: upgrade, node: n1, to: 2019 }
      - run: 15s
      - expect: { node: n1, is: paused, within: 2m }
      - { do: resume, node: n1 }
      - expect: [{ node: n1, is: up, within: 30s }, { cluster: mixed-version }]
    ask:
      text: Two nodes of 2016 and one of 2019. Is this one cluster?
      answer: { node: all, is: up }
    explain: From 2016 on a cluster takes nodes of its functional level and of the next release.

  - name: too far
    steps:
      - { do: drain, node: n2 }
      - { do: upgrade, node: n2, to: 2022, wait: false }
      - run: 2m
      - expect: [{ event: 1547 }, { node: n2, is: joining }, { role: app, is: online }]
    ask:
      text: n2 gets Windows Server 2022 instead. Does it become a member again?
      answer: { node: n2, is: paused }
    explain: A cluster is upgraded one release at a time. 2022 does not fit the functional level of 2016.

  - name: the second and the third node
    steps:
      - { do: upgrade, node: n2, to: 2019 }
      - run: 15s
      - expect: { node: n2, is: paused, within: 2m }
      - { do: resume, node: n2 }
      - { do: drain, node: n3 }
      - expect: { role: app, is: online, node: [n1, n2], within: 60s }
      - { do: upgrade, node: n3, to: 2019 }
      - run: 15s
      - expect: { node: n3, is: paused, within: 2m }
      - { do: resume, node: n3 }
      - expect: [{ node: all, is: up, within: 30s }, { cluster: mixed-version, is: false }]

  - name: the functional level
    do: update-functional-level
    then:
      expect: [{ event: 1594, within: 10s }, { role: app, is: online }]

  - name: no way back
    steps:
      - { do: upgrade, node: n3, to: 2016, wait: false }
      - run: 2m
      - expect: [{ event: 1547 }, { node: n3, is: joining }, { cluster: quorate }]
    ask:
      text: n3 gets Windows Server 2016 back. Does the cluster take it?
      answer: { node: n3, is: up }
    explain: A node cannot be older than the functional level, and nothing lowers that again.
