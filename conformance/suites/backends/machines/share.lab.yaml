# A clustered share under load, after a power-off, and without its reservation.
lab: 6
name: share
backend: { local: { expose: tun } }
networks: { lan: { subnet: 10.20.1.0/24 } }
defaults: { networks: [lan] }
nodes: { "n[1-3]": {}, cli: { kind: client } }
storage: { san: { kind: iscsi, luns: { data: 1GiB } } }
cluster:
  name: CLU1
  address: 10.20.1.100
  members: ["n[1-3]"]
  roles:
    fs1:
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip: { type: ip-address, address: 10.20.1.101 }
        name: { type: network-name, name: FS1, depends: ip }
        disk:
          type: physical-disk
          lun: san/data
          policy: { poll: { looks-alive: 500ms, is-alive: 1s } }
        data:
          type: file-share
          path: 'D:\data'
          depends: name and disk
          policy: { poll: { looks-alive: 500ms, is-alive: 1s } }
scenario:
  - expect: { role: fs1, is: online, within: 1m }
  - { do: exec, node: cli, command: head -c 100M /dev/urandom >file }
  - name: health-checks-pass-during-a-copy
    do: exec
    node: cli
    command: smbclient -N //10.20.1.101/data -c 'put file; get file back' && cmp file back
    timeout: 3m
    expect: { role: fs1, is: online, for: 3s }
  - name: closed-files-survive-a-power-off
    do: exec
    node: cli
    command: head -c 3000001 file >last && smbclient -N //10.20.1.101/data -c 'put last'
    then:
      - fault: { node: n1, do: power-off }
        expect: { role: fs1, is: online, node: n2, within: 2m }
      - do: exec
        node: cli
        command: >-
          smbclient -N //10.20.1.101/data -c 'get last back' && cmp last back &&
          smbclient -N //10.20.1.101/data -c 'get file back' && cmp file back
        timeout: 3m
  - name: a-fenced-owner-writes-nothing
    fault: { lun: san/data, do: preempt-reservation, by: n3 }
    then:
      - { do: exec, node: cli, command: "! smbclient -N //10.20.1.101/data -c 'put last fenced'" }
      - { do: heal, run: 10s }
      - expect: { exec: "smbclient -N //10.20.1.101/data -c 'ls last'", node: cli, within: 2m }
      - expect: { exec: "smbclient -N //10.20.1.101/data -c 'ls fenced'", node: cli, exit: 1 }
