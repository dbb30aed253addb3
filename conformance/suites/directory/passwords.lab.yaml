# A clustered share, whose clients log on with the password of a user of the domain.
lab: 6
name: passwords
backend: { default: local, local: { expose: tun } }
networks: { lan: { subnet: 10.20.1.0/24 } }
defaults: { networks: [lan] }
nodes: { "n[1-3]": {}, dc: { kind: controller }, pc: { kind: client } }
directory:
  ad: { domain: corp.example, controllers: [dc], users: { anna: Geheim-1, bea: Geheim-2 } }
storage: { san: { kind: iscsi, luns: { files: 64MiB } } }
cluster:
  name: CLU1
  heartbeat:
    same-subnet: { every: 100ms, missed: 30 }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  roles:
    fs:
      owners: { preferred: [n1, n2] }
      resources:
        ip: { type: ip-address, address: 10.20.1.101 }
        name: { type: network-name, name: FS, depends: ip }
        disk: { type: physical-disk, lun: san/files }
        data: { type: file-share, path: 'D:\data', depends: name and disk }
