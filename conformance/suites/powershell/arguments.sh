#!/bin/sh
# Standard input and --downtime of `looksalive pwsh`, on products.lab.yaml.
#
#   arguments.sh PROGRAM FOLDER
# shellcheck disable=SC2016 # The dollar signs are PowerShell's.
set -eu
program=$1
script=$2/input.ps1

echo '"<$input>"' >"$script"
encoded=$(iconv -t utf-16le "$script" | base64 -w0)
seen="$(echo a | "$program" pwsh -- -NoProfile -File "$script")"
seen="$seen$(echo b | "$program" pwsh -- -NoProfile -EncodedCommand "$encoded")"
echo '"<$([Console]::In.ReadLine())>"' >"$script"
seen="$seen$(echo c | "$program" pwsh -- -NoProfile -File "$script")"
if [ "$seen" != '<a><b><c>' ]; then
    echo "  FAILED  standard input reaches a script: $seen"
    exit 1
fi
echo '  passed  standard input reaches a script'

stop='$null = Stop-ClusterGroup web; Start-Sleep 1'
if table=$("$program" pwsh --downtime -- -NoProfile -Command "$stop"); then
    echo "  FAILED  a role that stays down fails a rehearsal: $table"
    exit 1
fi
if ! echo "$table" | grep -Eq '^web +1 +[1-9][0-9.]* s .*still down' ||
    ! echo "$table" | grep -Eq '^vol +0 '; then
    echo "  FAILED  the downtime of each role is reported: $table"
    exit 1
fi
echo '  passed  the downtime of each role is reported'
