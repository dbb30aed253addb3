lab: 6
name: services
backend: { default: docker }
networks: { lan: { subnet: 10.10.1.0/24 } }
defaults: { networks: [lan] }
nodes:
  "n[1-3]": { image: "redis:7" }
  pc: { kind: client }
  dc: { kind: controller }
directory: { ad: { domain: corp.example, controllers: [dc], users: { svc: Passw0rd-1 } } }
storage: { san: { kind: iscsi, luns: { files: 64MiB, data: { size: 256MiB, format: ext4 } } } }
cluster:
  name: CLU1
  SameSubnetDelay: 500
  SameSubnetThreshold: 8
  roles:
    files:
      resources:
        ip: { type: IP Address, address: 10.10.1.101 }
        name: { type: Network Name, name: FILES, depends: ip }
        disk: { type: Physical Disk, lun: san/files }
        share: { type: File Share, share: data, path: 'D:\data', depends: name and disk }
    db:
      ports: ["6379"]
      resources:
        ip: { type: IP Address, address: 10.10.1.102 }
        name: { type: Network Name, name: DB, depends: ip }
        disk: { type: Physical Disk, lun: san/data, mount: /srv/data }
        redis:
          type: Generic Application
          command: redis-server --dir /srv/data --appendonly yes --appendfsync always --protected-mode no
          is-alive: redis-cli -e ping
          depends: name and disk
