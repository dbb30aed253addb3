lab: 6
name: ticket-8
about: The shop is down long after each failover
include: [sql.yaml]
scenario:
  - { do: failover, role: AG1, to: SQL2, run: 30s }
ticket:
  vary: [SQL1, SQL2]
  complaint: >-
    The databases fail over in seconds, but the shop then cannot connect for up to 20 minutes. Its
    driver cannot be changed. We can accept six minutes.
  hints:
    - The nodes are in different subnets. How does a client learn the new address?
    - Look at the private properties of the listener.
    - Get-ClusterParameter shows them, and Set-ClusterParameter changes them.
  cause: >-
    Clients kept the old address for HostRecordTTL, 20 minutes. Lower that, or set
    RegisterAllProvidersIP so that they know both addresses, and restart the name.
  repair:
    - { do: set, resource: AG1/listener, property: HostRecordTTL, value: 60 }
    - { do: offline, role: AG1 }
    - { do: online, role: AG1, run: 20m }
  test:
    - name: the shop is back within six minutes of a failure
      fault: { node: owner-of(AG1), do: power-off }
      expect: { workload: shop, pause: { at-most: 6m } }
