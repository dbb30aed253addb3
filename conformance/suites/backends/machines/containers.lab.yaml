# The keys of containerlab and Compose. The suite adds busybox and app.env.
lab: 6
name: containers
backend: { default: docker }
networks: { lan: { subnet: 10.20.1.0/24 } }
defaults: { networks: [lan] }
nodes:
  n1: {}
  front:
    kind: client
    image: looksalive-test-front
    build: { args: { COLOUR: blue } }
    exec: ["sh -c 'echo boot >>/boots'"]
    env-files: [app.env]
    sysctls: { net.ipv4.ip_default_ttl: 77 }
    shm-size: 3MiB
    ports: ["80"]
cluster:
  name: CLU1
  address: 10.20.1.100
  members: [n1]
  roles:
    echo:
      ports: [7007/udp]
      resources:
        ip: { type: ip-address, address: 10.20.1.101 }
        server:
          type: generic-application
          command: >-
            python3 -c "import socket; s = socket.socket(type=socket.SOCK_DGRAM);
            s.bind(('10.20.1.101', 7007)); [s.sendto(*s.recvfrom(99)) for _ in range(99)]"
          depends: ip
scenario:
  - expect:
      - { exec: 'test "$PWD $BUILT $COLOUR" = "/www blue dark red"', node: front }
      - { exec: grep 77 /proc/sys/net/ipv4/ip_default_ttl, node: front }
      - { exec: grep shm.*size=3072k /proc/mounts, node: front }
      - { exec: ping -c1 10.20.1.1, node: front }
  - fault: { node: front, do: power-off }
  - expect: { exec: curl -m1 front, node: n1, exit: 28 }
  - do: heal
  - expect:
      - { exec: curl -m1 front | grep COLOUR, node: n1, within: 30s }
      - { exec: test $(wc -l </boots) = 2, node: front, within: 30s }
