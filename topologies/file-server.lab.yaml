# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# A clustered file server that real clients use. On backend `docker`, or `local` as root, a user on
# `cli` resolves FS1, logs on with Kerberos and finds her file on the clustered disk, whichever node
# owns it. That needs kinit and smbclient on this computer, and takes half a minute of real time.
lab: 6
name: file-server
about:
  title: A file server whose share and files survive their node (half a minute on the wall clock, root)
  level: intermediate
  objectives: [file share, network name, clustered disk, failover as clients see it, removed share]

backend:
  local: { expose: tun }

networks:
  lan: { subnet: 10.60.1.0/24, role: cluster-and-client }

nodes:
  n[1-2]: { networks: [lan] }
  cli:    { networks: [lan], address: 10.60.1.9 }
  dc:     { networks: [lan], address: 10.60.1.5 }

storage:
  san: { kind: iscsi, luns: { quorum: 512MiB, data: 64MiB } }

directory:
  ad: { domain: corp.example, controllers: [dc], users: { anna: Passw0rd } }
  dns: { updates: secure }

cluster:
  name: CLU6
  release: 2012
  members: ["n[1-2]"]
  address: 10.60.1.100
  service-restart: 2s
  witness: { disk: san/quorum }
  heartbeat:
    same-subnet: { every: 250ms, missed: 5 }
  roles:
    fs1:
      resources:
        ip:    { type: ip-address, address: 10.60.1.101 }
        name:  { type: network-name, name: FS1, depends: ip }
        disk:  { type: physical-disk, lun: san/data }
        share:
          type: file-share
          share: data
          path: 'D:\data'
          depends: name and disk
          policy:
            restart: { delay: 100ms }
            poll: { looks-alive: 500ms, is-alive: 2s }
        # As in 2003: the share itself has no property for it, so a program of the group sets the flag
        # for access-based enumeration, on whichever node it comes online.
        abe:
          type: generic-application
          command: >-
            sh -c '"$LOOKSALIVE" shares --set-flags FS1/data=0x0800 && exec sleep 1000000'
          depends: share

workload:
  - { name: user, from: cli, kind: connect-by-name, target: fs1 }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 30s }
      - { role: "*", is: online, within: 30s }
      - { role: fs1, owners: { at-most: 1 }, always: true }

  - name: a-user-saves-a-file
    backends: [local, docker]
    serial:
      - expect: { exec: getent hosts fs1 | grep 10.60.1.101, node: cli, within: 30s }
      - { do: exec, node: cli, command: echo Passw0rd | kinit anna }
      - do: exec
        node: cli
        command: echo survives | smbclient --use-kerberos=required -N //fs1/data -c 'put - note.txt'

  # Somebody removes the share: LooksAlive finds that, and the resource is started again.
  - name: the-share-goes
    fault: { resource: fs1/share, do: remove-share }
    expect:
      - { event: 1055, within: 10s }
      - { resource: fs1/share, is: online, within: 20s }

  - name: the-owner-dies
    fault: { node: owner-of(fs1), do: power-off }
  - expect: { role: fs1, is: online, node: changed, within: 30s }
  - name: the-file-is-there
    backends: [local, docker]
    expect:
      exec: smbclient --use-kerberos=required -N //fs1/data -c 'get note.txt -' | grep survives
      node: cli
      within: 30s
  - do: heal
  - expect: { node: "n*", is: up, within: 2m }
