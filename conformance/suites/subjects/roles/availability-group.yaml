lab: 6
include: [nodes.yaml]
cluster:
  roles:
    orders:
      resources:
        ip: { type: ip-address, address: 10.93.1.101 }
        listener: { type: network-name, name: ORDERS, depends: ip }
        orders:
          type: SQL Server Availability Group
          depends: listener
          replicas:
            srv1: { commit: synchronous, failover: automatic }
            srv2: { commit: synchronous, failover: automatic }
