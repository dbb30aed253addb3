# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# The tour of the console. Two copies of a database take orders at the same time, because somebody
# forces quorum on the side that had stopped. `looksalive run split-brain` tells the same story.
lab: 6
name: split-brain
about:
  title: "Split brain: how confirmed orders get lost"
  level: beginner
  objectives: [what quorum prevents, ForceQuorum, a forced failover, lost writes]
sites: { East: {}, West: {} }
networks:
  east: { subnet: 10.1.0.0/24, site: East }
  west: { subnet: 10.2.0.0/24, site: West }
routers:
  link: { joins: [east, west] }
nodes:
  SQL1: { site: East, networks: [east] }
  SQL2: { site: West, networks: [west] }
  files: { kind: client, site: East, networks: [east] }
  east-pc: { kind: client, site: East, networks: [east] }
  west-pc: { kind: client, site: West, networks: [west] }
endpoints:
  witness: { kind: smb-share, node: files, path: witness }
cluster:
  name: SQLCLU
  addresses: { any-of: [10.1.0.100, 10.2.0.100] }
  witness: { share: witness }
  roles:
    orders:
      PreferredOwners: [SQL1]
      resources:
        ip-east: { type: IP Address, address: 10.1.0.101 }
        ip-west: { type: IP Address, address: 10.2.0.101 }
        listener: { type: Network Name, name: ORDERS, depends: ip-east or ip-west, RegisterAllProvidersIP: 1 }
        ag:
          type: SQL Server Availability Group
          depends: listener
          replicas:
            SQL1: { commit: synchronous, failover: automatic }
            SQL2: { commit: synchronous, failover: automatic }
workload:
  - { name: east-shop, from: east-pc, kind: sql-writes, target: orders, every: 30s, multi-subnet-failover: true }
  - { name: west-shop, from: west-pc, kind: sql-writes, target: orders, every: 30s, multi-subnet-failover: true }
scenario:
  - name: Two sites, one database
    explain: Two shops send orders to SQL1 in East, which copies them to SQL2 in West.
    run: 20s
    expect: { role: orders, is: online, node: SQL1 }
  - name: The link breaks, and the votes decide
    explain: "The link breaks: East keeps two of three votes, so West stops."
    fault: { partition: { between: [site(East), site(West)] } }
    run: 50s
    expect: [{ cluster: quorate, where: SQL1 }, { cluster: not-quorate, where: SQL2 }]
  - name: Someone forces quorum
    explain: Believing East gone, an administrator forces quorum and a failover in West.
    steps:
      - { do: start, node: SQL2, force-quorum: true }
      - { do: failover, role: orders, to: SQL2, allow-data-loss: true }
    ask:
      text: West has stopped. Does forcing it make SQL1 give up its role?
      answer: { replica: orders/ag, node: SQL1, role: secondary }
      try:
        - name: nobody forces quorum
          steps: [{ run: 100s }, { do: heal }, { run: 2m }]
  - name: Both copies take orders
    explain: Now both copies take orders, and their histories drift apart.
    run: 80s
    expect: { replica: orders/ag, node: [SQL1, SQL2], role: primary }
  - name: The link returns
    explain: The link returns, the forced side counts, and SQL1's copy is suspended.
    do: heal
    expect: { replica: orders/ag, node: SQL1, is: suspended, within: 5m }
  - name: One history is discarded
    explain: To follow SQL2 again, SQL1 discards its own history, and confirmed orders are lost.
    do: resume-replica
    role: orders
    node: SQL1
    run: 30s
    expect: { replica: orders/ag, node: SQL1, is: synchronized }
