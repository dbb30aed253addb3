lab: 6
name: patching
about: Two SQL Server nodes with a share witness are drained, restarted and resumed in turn.
networks:
  lan: { subnet: 10.0.0.0/24 }
nodes:
  SQL[01-02]: { networks: [lan] }
cluster:
  name: SQLCLU
  address: 10.0.0.100
  witness: \\FS01\witness
  roles:
    AG1:
      PreferredOwners: [SQL01]
      resources:
        ip: { type: IP Address, address: 10.0.0.101 }
        listener: { type: Network Name, name: AG1LSN, depends: ip }
        ag: { type: SQL Server Availability Group, depends: listener }
scenario:
  - expect: [{ role: AG1, is: online, node: SQL01, within: 2m }, { witness: online, within: 2m }]
  - { do: drain, node: SQL02 }
  - fault: { node: SQL02, do: reboot }
  - expect: { node: SQL02, is: paused, within: 10m }
  - { do: resume, node: SQL02 }
  - expect: { replica: AG1/ag, node: SQL02, is: synchronized, within: 5m }
  - { do: drain, node: SQL01 }
  - fault: { node: SQL01, do: reboot }
  - expect: { node: SQL01, is: paused, within: 10m }
  - { do: resume, node: SQL01 }
  - expect: [{ role: AG1, is: online, node: SQL02, within: 1m }, { node: all, is: up, within: 1m }]
