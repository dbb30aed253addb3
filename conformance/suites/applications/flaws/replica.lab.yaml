# The health check of a replica fails for good once its primary has been restarted. The regular
# check is too rare to notice that.
lab: 6
name: replica
networks: { lan: { subnet: 10.10.1.0/24 } }
defaults: { networks: [lan] }
nodes:
  primary:
    cmd: sh -c 'printf x >>starts; sync starts .; exec /usr/bin/python3 -m http.server'
    healthcheck: { test: "curl -fs localhost:8000" }
  replica:
    needs: { node: primary }
    cmd: sleep 1000
    healthcheck: { test: 'test "$(curl -fsm 1 primary:8000/starts)" = x', interval: 10m }
  cli: {}
workload:
  - { name: w, from: cli, kind: command, write: "echo {n} >>n", read: cat n, verify: no-lost-ack }
scenario:
  - drill: { nodes: [primary, replica], rounds: [power-off], within: 10s }
