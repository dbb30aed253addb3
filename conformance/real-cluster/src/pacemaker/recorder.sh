#!/bin/sh
# An OCF resource agent that records every call, and fails or hangs while a flag file says so. A
# recurring monitor of depth 0 is recorded as LooksAlive, and a deeper one as IsAlive.
own=/run/la-recorder/${OCF_RESOURCE_INSTANCE:-none}

# record ENTRY RESULT
record() {
    read -r up _ </proc/uptime
    mkdir -p "${own%/*}"
    echo "${up%.*}${up#*.}0 $1 $2;" >>"$own.calls" || { touch "$own.lost" && false; }
}

# check ENTRY
check() {
    if [ -e "$own.Hang.flag" ]; then
        record "$1" hang
        while [ -e "$own.Hang.flag" ]; do sleep 1; done
    elif [ -e "$own.Broken.flag" ] || [ -e "$own.$1.flag" ]; then
        record "$1" fail
        exit 1
    else
        record "$1" ok
    fi
}

monitor() {
    # Without an interval it is a probe, which asks every node once whether the resource runs.
    if [ "${OCF_RESKEY_CRM_meta_interval:-0}" = 0 ]; then
        :
    elif [ "${OCF_CHECK_LEVEL:-${OCF_RESKEY_OCF_CHECK_LEVEL:-0}}" = 0 ]; then
        check LooksAlive
    else
        check IsAlive
    fi
    [ -e "$own.started" ] || exit 7
}

case $1 in
start) rm -f "$own.Broken.flag" && record Online ok && touch "$own.started" ;;
stop)
    # A stop that fails would have the node fenced.
    record Offline ok
    rm -f "$own.started"
    exit 0
    ;;
monitor) monitor ;;
validate-all) ;;
meta-data)
    echo '<?xml version="1.0"?>
<resource-agent name="Recorder" version="1"><version>1.0</version>
<longdesc lang="en">Records its calls for the conformance suite of looksalive.</longdesc>
<shortdesc lang="en">Records its calls</shortdesc><parameters/>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="5s" depth="0"/>
<action name="monitor" timeout="20s" interval="60s" depth="10"/>
<action name="meta-data" timeout="5s"/></actions></resource-agent>'
    ;;
*) exit 3 ;;
esac
