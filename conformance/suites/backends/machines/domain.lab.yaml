# The manual's lines for kinit and smbclient.
lab: 6
name: domain
networks: { lan: { subnet: 10.20.1.0/24 } }
defaults: { networks: [lan] }
nodes: { n1: {}, cli: { kind: client }, dc: { kind: controller } }
directory:
  ad: { domain: corp.example, controllers: [dc], users: { student: Passw0rd } }
cluster:
  name: CLU1
  address: 10.20.1.100
  members: [n1]
  roles:
    fs1:
      resources:
        ip: { type: ip-address, address: 10.20.1.101 }
        name: { type: network-name, name: FS1, depends: ip }
        data: { type: file-share, path: 'D:\data', depends: name }
scenario:
  - expect: { exec: "smbclient -N //10.20.1.101/data -c 'put /etc/hostname notes; ls'", node: cli }
  - expect: { exec: smbclient -U 'CORP\student%Passw0rd' //fs1/data -c ls, node: cli }
  - expect: { exec: kinit -k -t ../../directory.keytab administrator && kvno cifs/FS1, node: cli }
  - expect: { exec: echo wrong | kinit student, node: cli, exit: 1 }
  - expect: { exec: echo Passw0rd | kinit student, node: cli }
  - expect: { exec: smbclient -N --use-kerberos=required //fs1.corp.example/data -c ls, node: cli }
  - expect: { exec: klist | grep -i cifs/fs1 && kdestroy, node: cli }
