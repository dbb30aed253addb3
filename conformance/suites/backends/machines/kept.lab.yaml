# A lab with each kind of state that `stop` and `snapshot` keep.
lab: 6
name: kept
vars:
  user: { default: postgres }
networks:
  lan: { subnet: 10.20.1.0/24 }
defaults: { networks: [lan] }
nodes:
  n[1-3]: {}
  cli: { kind: client, own-disk: /srv/own }
  dc: { kind: controller }
directory:
  ad: { domain: corp.example, controllers: [dc] }
storage:
  san: { kind: iscsi, luns: { data: { size: 1GiB, format: ext4 }, files: 1GiB } }
cluster:
  name: CLU1
  address: 10.20.1.100
  members: ["n[1-3]"]
  disk-arbitration: { every: 1s }
  roles:
    db:
      ports: ["5432"]
      resources:
        ip: { type: ip-address, address: 10.20.1.101 }
        name: { type: network-name, name: DB, depends: ip }
        disk: { type: physical-disk, lun: san/data, mount: /srv/data }
        postgres:
          type: generic-application
          command: ./start-postgres /srv/data
          user: "${var.user}"
          is-alive: /usr/bin/pg_isready -h 127.0.0.1
          depends: name and disk
    fs1:
      resources:
        ip: { type: ip-address, address: 10.20.1.102 }
        name: { type: network-name, name: FS1, depends: ip }
        disk: { type: physical-disk, lun: san/files }
        data: { type: file-share, path: 'D:\data', depends: name and disk }
