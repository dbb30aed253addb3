# What the scripts share that print the tables of README.md: read with `.` after common.sh.
# Wants `program` and `here`; gives `backends`, the lab that is measured, and what counts.
# shellcheck shell=sh

export LOOKSALIVE_STATE="$folder/labs"
lab=$here/../../parity/failover.lab.yaml
backends=local
if "$program" doctor --backend docker >/dev/null 2>&1; then
    backends="local docker"
else
    echo "no container engine answers: containers are not measured" >&2
fi

now() {
    date +%s%3N
}

median() {
    sort -n | awk '{ all[NR] = $1 }
        END { print (all[int((NR + 1) / 2)] + all[int(NR / 2) + 1]) / 2 }'
}
