#!/bin/sh
# Clients of a share and of a database find their data after a failover. It needs jq.
set -eu
file=$(dirname "$0")/services.lab.yaml
status=$(looksalive up "$file" --temporary --wait --report lab-logs/shell --format json)
lab=$(echo "$status" | jq -r .uid)
trap 'looksalive down "$lab"' EXIT

fail_over() {
    looksalive fault "$lab" "owner-of($1)" power-off
    looksalive expect "$lab" "{ role: $1, is: online, node: changed, within: 1m }"
    looksalive heal "$lab" --wait
}
share() { looksalive exec "$lab" pc -- smbclient //files/data -U 'CORP\svc%Passw0rd-1' -c "$1"; }
database() { redis-cli -e -u "redis://$(echo "$status" | jq -r '.ports[0].host')" "$@"; }

echo paid | share 'put - order.txt'
fail_over files
[ "$(share 'get order.txt -')" = paid ]

database set order paid
fail_over db
[ "$(database get order)" = paid ]
