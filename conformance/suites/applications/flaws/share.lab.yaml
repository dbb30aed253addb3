# A drill of a role that has only a file share.
lab: 5
name: share
include: [../../../../topologies/applications/failovers.yaml]
vars: { image: { default: none } }
defaults: { image: null }
storage: { san: { luns: { files: 128MiB } } }
cluster:
  roles:
    files:
      resources:
        ip: { type: ip-address, address: 10.10.1.102 }
        name: { type: network-name, name: FILES, depends: ip }
        disk: { type: physical-disk, lun: san/files }
        share: { type: file-share, path: 'D:\share', depends: name and disk }
workload:
  - name: files
    from: cli
    kind: command
    write: smbclient -N //10.10.1.102/share -c 'put /etc/passwd {n}'
    read: smbclient -N //10.10.1.102/share -c ls >list && sed -n 's/^  \([0-9]*\) .*/\1/p' list
    verify: no-lost-ack
    timeout: 2s
scenario:
  - drill: { role: files }
