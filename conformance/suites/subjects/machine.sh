#!/bin/sh
# The machines of the stand-in for Windows; see stand-in.sh, which sets STAND_IN and LOOKSALIVE.
#
#   machine.sh powershell NODE ARGUMENT...    what the SSH server starts
#   machine.sh off|on|reboot NODE             its power
#   machine.sh tasks                          the task scheduler of all nodes
set -eu

here=$(dirname "$0")
verb=$1 node=${2:-}
sessions=$STAND_IN/sessions-$node off=$STAND_IN/off-$node

planted() {
    [ -e "$STAND_IN/planted/$1" ] || [ -e "$STAND_IN/planted/$1@$node" ]
}

# Signals the sessions of the node. A process id may have been given to another process since.
signal() {
    [ -e "$sessions" ] || return 0
    while read -r process; do
        if grep -qzxF "STAND_IN_SESSION=$sessions" "/proc/$process/environ" 2>/dev/null; then
            kill "-$1" "$process" || true
        fi
    done <"$sessions"
}

# powershell OPTION... -Command TEXT
powershell() {
    before=
    if [ -e "$off" ]; then
        echo "ssh: connect to host $node port 22: Connection timed out" >&2 && exit 255
    elif planted no-powershell; then
        echo "'powershell' is not recognized as an internal or external command," >&2 && exit 1
    elif planted silent-login; then
        exec cat >/dev/null
    elif planted constrained; then
        before="\$ExecutionContext.SessionState.LanguageMode = 'ConstrainedLanguage';"
    elif planted deaf; then
        mkfifo "$STAND_IN/deaf-$$" && exec 3<&0 <>"$STAND_IN/deaf-$$"
        (cat <&3 >/dev/null && kill $$) &
    fi
    case $* in *-Enc* | *FromBase64String* | *Invoke-Expression*)
        echo 'This script has been blocked by your antivirus software.' >&2 && exit 1 ;;
    esac
    for text; do :; done
    echo $$ >>"$sessions"
    STAND_IN_SESSION=$sessions exec "$LOOKSALIVE" pwsh --node "$node" -- -NoProfile \
        -NonInteractive -InputFormat None -Command \
        "Import-Module '$here/StandIn' -DisableNameChecking -ErrorAction Stop; $before $text"
}

# A machine without power closes no connection: its sessions just fall silent.
power_off() {
    touch "$off"
    signal STOP
    "$LOOKSALIVE" fault "{ node: $node, do: power-off }" >/dev/null
}

power_on() {
    [ -e "$off" ] || return 0
    signal KILL
    rm -f "$sessions"
    if planted slow-boot; then sleep "$(cat "$STAND_IN/planted/slow-boot")"; fi
    "$LOOKSALIVE" heal --node "$node" >/dev/null
    # The lab's Win32_OperatingSystem takes its LastBootUpTime from this file.
    for folder in "$LOOKSALIVE_STATE"/*/nodes/"$node"; do touch "$folder/shut-down"; done
    planted manual-sshd || rm -f "$off"
}

# A task is a file: the time at which it is due, and its command.
run_due_tasks() {
    for task in "$STAND_IN"/task-*; do
        due=$(head -n 1 "$task" 2>/dev/null || true)
        [ -n "$due" ] || continue
        node=${task##*/task-} && node=${node%%-*}
        if [ "$due" -le "$(date +%s)" ] && [ ! -e "$STAND_IN/off-$node" ]; then
            SSH_CONNECTION='' "$0" powershell "$node" -Command "$(tail -n 1 "$task")" </dev/null ||
                true
        fi
    done
}

case $verb in
powershell) shift 2 && powershell "$@" ;;
off) planted idle-hook || power_off ;;
on) if planted slow-boot; then power_on >/dev/null 2>&1 & else power_on; fi ;;
reboot) planted idle-hook || (sleep 1 && power_off && sleep 2 && power_on) >/dev/null 2>&1 & ;;
tasks) while sleep 1; do run_due_tasks; done ;;
esac
