lab: 6
name: ticket-10
about: The transaction log grows since the disaster test
include: [sql.yaml]
cluster: { roles: { AG1: { resources: { listener: { register-all-ips: true } } } } }
scenario:
  - { do: offline, role: AG1 }
  - { do: failover, role: AG1, to: SQL2, allow-data-loss: true }
  - { do: online, role: AG1, run: 1m }
ticket:
  vary: [SQL1, SQL2]
  complaint: >-
    Since the disaster recovery test, the transaction log on SQL2 only grows. The shop works. Are we
    still protected?
  hints:
    - Look at the state of each replica, in the list of roles or with Get-LabAvailabilityReplica.
    - Another forced failover would lose all orders since the test.
    - Resume-SqlAvailabilityDatabase acts on one replica.
  cause: >-
    The forced failover suspended the replica on SQL1, which has received nothing since.
    Resume-SqlAvailabilityDatabase lets it catch up.
  repair:
    - { do: resume-replica, role: AG1, node: SQL1, run: 30s }
  test:
    - name: AG1 survives the loss of its primary
      run: 30s
      then:
        fault: { node: owner-of(AG1), do: power-off }
        expect: { role: AG1, is: online, node: changed, within: 2m }
