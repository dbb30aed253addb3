lab: 6
name: ticket-11
about: A host cannot be drained for patching
networks: { lan: { subnet: 10.0.0.0/24 } }
defaults: { networks: [lan] }
nodes: { "HV[1-2]": {}, dc: { kind: controller } }
directory: { ad: { domain: corp.example, controllers: [dc] } }
cluster:
  name: HVCLU
  address: 10.0.0.100
  witness: { cloud: witnessaccount }
  roles:
    vm[1-2]:
      PreferredOwners: [HV1]
      resources: { vm: { type: Virtual Machine } }
scenario:
  - { do: offline, resource: Cluster Group/Cluster Name }
  - fault: { directory: ad, do: change-password, account: HVCLU }
  - { do: online, resource: Cluster Group/Cluster Name, try: true, run: 30s }
  - { do: drain, node: HV1, fails: true, run: 1m }
ticket:
  vary: [HV1, HV2]
  complaint: >-
    We tried to drain HV1 for its patches, and the guests are still there. Get both hosts ready for
    another attempt tonight. No guest may restart.
  hints:
    - Try a live migration, and read its error.
    - Look at the core resources of the cluster.
    - Use Repair in the menu of the cluster name, or from 2025 on Repair-ClusterNameAccount.
  cause: >-
    The password of the cluster's computer account was out of sync, and live migration logs on
    with it. Repair the cluster name, bring it online, and resume HV1.
  repair:
    - { do: repair, resource: Cluster Group/Cluster Name }
    - { do: online, resource: Cluster Group/Cluster Name }
    - { do: resume, node: HV1 }
  test:
    - name: each host can be drained
      for-each: { node: [HV1, HV2], steps: [{ do: drain, node: each }, { do: resume, node: each }] }
    - name: a guest can migrate live
      steps: [{ do: move, role: vm1, to: HV1 }, { do: migrate, role: vm1, to: HV2 }]
    - name: the guests run, and have not restarted
      expect: [{ role: [vm1, vm2], is: online }, { vm: [vm1, vm2], boots: 1 }]
