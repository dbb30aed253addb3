# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# Three nodes, three votes, no witness: any two of them are a majority. Two losses at once are too
# many; two losses one after the other are not, because dynamic quorum (2012 and later) takes the
# vote of a lost node away as soon as the survivors have proved that they are the majority.
lab: 6
name: three-node-majority
about:
  title: Node majority keeps running after one node and after a second one later
  level: beginner
  objectives: [node majority, dynamic quorum, node order after a failure]

networks:
  lan: { subnet: 10.20.1.0/24, role: cluster-and-client }

nodes:
  n[1-3]: { networks: [lan] }

cluster:
  name: CLU3
  address: 10.20.1.100
  roles:
    app:
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip:   { type: ip-address, address: 10.20.1.101 }
        name: { type: network-name, name: APP1, depends: ip }
        work: { type: generic-application, command: sleep 1000000, depends: name }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: app, is: online, node: n1, within: 60s }
      - { node: all, is: up, within: 60s }

  - name: lose-one
    fault: { node: n1, do: power-off }
    expect:
      - { node: n1, is: down, within: 60s }
      - { cluster: quorate }
      - { role: app, is: online, node: n2, within: 60s }
    ask: { text: Which node runs app afterwards?, answer: owner-of(app) }
    explain: Two of three votes are left. The next preferred owner below n1 is n2.

  - name: votes-follow-the-members
    run: 60s
    expect: { votes: { total: 1, need: 1 } }
    ask: { text: Two nodes are left. How many votes does the cluster count now?, answer: 1 }
    explain: >-
      Dynamic quorum takes a vote from the lost node, and one more so that the number is odd.

  # The survivors have had time to settle on two votes, one of which counts.
  - name: stop-another-in-order
    steps:
      - do: drain
        node: n2
      - expect: { role: app, is: online, node: n3, within: 60s }
      - expect: { node: n2, is: paused, within: 30s }
      - do: resume
        node: n2
      - expect: { node: n2, is: up, within: 30s }

  - name: everyone-back
    do: heal
    then:
      expect: { node: all, is: up, within: 5m }
