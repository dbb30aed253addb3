# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# A network rarely breaks into two clean halves. What the cluster makes of other breaks depends on
# one question: is there a majority whose members all reach each other?
lab: 6
name: partition-shapes
about:
  title: One node alone, two halves with a node in between, and a slow line with damaged packets
  level: advanced
  objectives: [regroup, full connectivity of a view, bandwidth and damage on a line]
include: parts/five-nodes.yaml

links:
  # n5 stands far away, at the end of a narrow line.
  far: { between: [n5, "n[1-4]"], impair: { delay: 5ms, rate: 10Mbit } }

cluster:
  security: { intra-cluster: encrypt }
invariants:
  limits: { failover-p99: 60s }

+scenario:
  - name: one-alone
    fault: { partition: { shape: one }, for: 60s }
    expect:
      - { node: any 1, is: down, within: 60s }
      - { cluster: quorate, for: 5s }
    then: { expect: { node: all, is: up, within: 5m, for: 30s } }
    explain: >-
      Four of five votes are more than half. The node that is alone stops its cluster service, and
      comes back when it is heard again.

  - name: bridge
    fault: { partition: { shape: bridge }, for: 90s }
    run: 60s
    expect:
      - { cluster: quorate }
      - { role: fs1, is: online, within: 60s }
    then:
      expect:
        - { role: fs1, owners: { at-most: 1 }, always: true }
        - { node: all, is: up, within: 5m, for: 30s }
    explain: >-
      The node in between reaches everybody, but a view has only members that all reach each other:
      it goes with one half, and these three go on.

  - name: damaged-packets
    fault: { network: all, impair: { corrupt: 5%, rate: 1Mbit }, for: 2m }
    expect:
      - { node: all, is: up, for: 90s }
    explain: >-
      What arrives damaged fails its check and is sent again. One heartbeat in twenty is missing,
      and it takes twenty in a row to lose a node.

  - name: owner-alone
    fault: { partition: { between: [owner-of(fs1), any 4] }, for: 60s }
    expect:
      - { role: fs1, is: online, node: changed, within: 60s }
    explain: >-
      This time it is certainly the owner of fs1 that is alone, so the limit for failovers has one to
      measure.
