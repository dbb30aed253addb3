# The cluster of most tickets: two nodes, a file server and a print server.
networks:
  lan: { subnet: 10.0.0.0/24 }
defaults: { networks: [lan] }
nodes: { n1: {}, n2: {}, dc: { kind: controller } }
directory:
  ad: { domain: corp.example, controllers: [dc] }
storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, data: 100GiB, spare: 1GiB } }
cluster:
  name: CLU1
  address: 10.0.0.100
  members: [n1, n2]
  witness: { disk: san/quorum }
  roles:
    FS1:
      PreferredOwners: [n1]
      resources:
        data: { type: Physical Disk, lun: san/data }
        fs-ip: { type: IP Address, address: 10.0.0.101 }
        fs-name: { type: Network Name, name: FS1, depends: fs-ip }
        server: { type: File Server, depends: data and fs-name }
    PRINT:
      PreferredOwners: [n2]
      resources:
        print-ip: { type: IP Address, address: 10.0.0.102 }
        spooler: { type: Generic Application, command: spoolsv.exe, depends: print-ip }
