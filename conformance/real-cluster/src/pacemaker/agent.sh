# Read by the shell of a node; every later line of its input is `answer COMMAND`. Only the lock of
# a failover test, and the resource agent that `recorder_script` prints, stay on the node's disk.
# shellcheck shell=sh
PATH=$PATH:/usr/sbin:/sbin
export LC_ALL=C
provider=/usr/lib/ocf/resource.d/la-recorder records=/run/la-recorder
lock=/var/lib/pacemaker/la-lock

answer() {
    if said=$(eval "$1" 2>&1 </dev/null); then ok=true; else ok=false; fi
    said=$(printf %s "$said" | tr '\001-\037' ' ' | sed 's/[\\"]/\\&/g')
    printf '#la {"ok":%s,"text":"%s"}\n' "$ok" "$said"
}

# holder SECONDS: prints who holds the lock, unless that is older.
holder() {
    written=$(stat -c %Y "$lock" 2>/dev/null) || return 0
    [ $((written + $1)) -le "$(date +%s)" ] || cat "$lock"
}

# lock HOLDER SECONDS: takes it if it is free, and prints its holder. Its folder is locked from the
# check to the write, so that only one of two operators finds it free.
lock() {
    flock -w 5 9 || { echo "cannot lock ${lock%/*}" && return 1; }
    if [ -z "$(holder "$2")" ]; then
        # Pacemaker's account can write there, so a link is not followed.
        rm -f "$lock"
        (set -C && printf %s "$1" >"$lock") || return
    fi
    renew "$1"
    holder "$2"
} 9<"${lock%/*}"

holds() {
    [ "$(cat "$lock" 2>/dev/null)" = "$1" ]
}

renew() {
    ! holds "$1" || touch -c "$lock" 2>/dev/null
}

unlock() {
    ! holds "$1" || rm -f "$lock"
}

# setup SECONDS: that is the time of a lock.
setup() {
    keys=$(corosync-cmapctl) || return
    echo "<lock holder='$(holder "$1")'/>"
    echo "$keys" | sed -n 's/^nodelist\.node\.\([0-9]*\)\.ring\([0-9]\)_addr .*= /\1 \2 /p' |
        while read -r place ring host; do
            node=$(echo "$keys" | sed -n "s/^nodelist\.node\.$place\.name .*= //p")
            address=$(getent ahosts "$host" | sed 's/ .*//; q')
            echo "<adapter ring='$ring' node='${node:-$host}' address='${address:-$host}'/>"
        done
    echo "$keys" | sed -n "s/^totem\.cluster_uuid .*= \([0-9A-Za-z-]*\)\$/<uuid is='\1'\/>/p"
    if echo "$keys" | grep -q '^quorum\.device\.model'; then echo '<device/>'; fi
    echo "$keys" | sed -n 's/^nodelist\.node\.\([0-9]*\)\.quorum_votes .*= /\1 /p' |
        while read -r place votes; do
            node=$(echo "$keys" | sed -n "s/^nodelist\.node\.$place\.name .*= //p")
            echo "<votes node='$node' is='$votes'/>"
        done
    echo "$keys" | grep -e '^runtime\.config\.totem\.' -e '^runtime\.votequorum\.' -e '^quorum\.' |
        sed -n "s/^\([a-z_.]*\) .*= \([0-9a-z]*\)\$/<key name='\1' is='\2'\/>/p"
    corosync-quorumtool -s |
        sed -n "s/^ *[0x]* *\([0-9]*\) *Qdevice.*/<key name='qdevice' is='\1'\/>/p"
    pacemakerd --version | sed -n "s/^Pacemaker \([0-9a-z.-]*\).*/<version is='\1'\/>/p"
    corosync -v | sed -n "s/.* version '\([0-9a-z.-]*\)'.*/<version is='corosync \1'\/>/p"
    cibadmin --query --scope crm_config
    cibadmin --query --scope constraints
    # Parameters of resources may be passwords, so only their operations are read.
    cibadmin --query --scope resources |
        sed -nE 's/^ *<(primitive|template|op) (.*[^/])\/?>$/<\1 \2\/>/p'
    cibadmin --query --scope op_defaults 2>/dev/null
    if nft list tables >/dev/null 2>&1; then echo '<firewall/>'; fi
    if [ -d /run/systemd/system ] && ! ssh_is_enabled; then echo '<manual-ssh/>'; fi
}

ssh_is_enabled() {
    for unit in ssh.service sshd.service ssh.socket sshd.socket; do
        case $(systemctl is-enabled "$unit" 2>/dev/null) in enabled) return ;; esac
    done
    return 1
}

# The start of the first process tells the boots of a container apart.
boot() {
    cat /proc/sys/kernel/random/boot_id && sed 's/.*) //' /proc/1/stat | cut -d ' ' -f 20
}

stopped() {
    ! corosync-cmapctl >/dev/null 2>&1 || { echo 'corosync is still running' && return 1; }
}

# A stop of corosync also stops the client of a quorum device, and no unit starts that again.
start_services() {
    systemctl start corosync || return
    if corosync-cmapctl -g quorum.device.model >/dev/null 2>&1; then
        systemctl start corosync-qdevice || return
    fi
    systemctl start pacemaker
}

look() {
    command -v crm_mon >/dev/null || { echo 'crm_mon is not installed'; return 1; }
    [ "$(id -u)" = 0 ] || cibadmin --query >/dev/null 2>&1 ||
        { echo 'the user is not root' && return 1; }
    echo "<host name='$(crm_node --name 2>/dev/null || uname -n)'/>"
    if name=$(corosync-cmapctl -g totem.cluster_name 2>/dev/null); then
        echo "<service cluster='${name##* = }'/>"
        corosync-quorumtool -s 2>/dev/null |
            sed -n "s/^\([A-Za-z ]*\): *\([0-9][0-9]*\).*/<count of='\1' is='\2'\/>/p"
        crm_mon --output-as xml --inactive 2>/dev/null
    fi
    programs
}

# The agent Dummy runs where its file is, whatever the cluster believes.
programs() {
    for state in /run/la-*.state; do
        if [ -e "$state" ]; then echo "<program of='$(basename "$state" .state)'/>"; fi
    done
}

has() {
    cibadmin --query --xpath "//group[@id='$1']" >/dev/null 2>&1
}

role() {
    crm_resource --resource "$1" --meta --set-parameter target-role --parameter-value "$2"
}

# add_program GROUP RESOURCE
add_program() {
    add "$1" "<primitive id='$2' class='ocf' provider='pacemaker' type='Dummy'>
        <instance_attributes id='$2-is'>
        <nvpair id='$2-state' name='state' value='/run/$2.state'/>
        </instance_attributes></primitive>"
}

# monitor RESOURCE DEPTH INTERVAL TIMEOUT ON-FAIL
monitor() {
    echo "<op id='$1-$2' name='monitor' interval='$3ms' timeout='$4ms' on-fail='$5'>
        <instance_attributes id='$1-$2-is'>
        <nvpair id='$1-$2-depth' name='OCF_CHECK_LEVEL' value='$2'/>
        </instance_attributes></op>"
}

# add_recorder GROUP RESOURCE QUICK THOROUGH TIMEOUT ON-FAIL THRESHOLD: times are milliseconds.
add_recorder() {
    add "$1" "<primitive id='$2' class='ocf' provider='la-recorder' type='Recorder'>
        <meta_attributes id='$2-meta'>
        <nvpair id='$2-threshold' name='migration-threshold' value='$7'/>
        </meta_attributes><operations>
        $(monitor "$2" 0 "$3" "$5" "$6") $(monitor "$2" 10 "$4" "$5" "$6")
        </operations></primitive>"
}

install_recorder() (
    umask 022
    uninstall_recorder && mkdir "$provider" "$records" &&
        recorder_script >"$provider/Recorder" && chmod +x "$provider/Recorder" &&
        "$provider/Recorder" meta-data >/dev/null
)

uninstall_recorder() {
    rm -rf "$provider" "$records"
}

# set_flags RESOURCE FLAG...
set_flags() {
    resource=$1
    shift
    mkdir -p "$records" && rm -f "$records/$resource".*.flag || return
    for flag; do true >"$records/$resource.$flag.flag" || return; done
}

release() {
    rm -f "$records"/*.flag
}

# read_calls RESOURCE SKIP: the clock, and the calls after the first SKIP.
read_calls() {
    read -r up _ </proc/uptime && echo "${up%.*}${up#*.}0;"
    [ ! -e "$records/$1.lost" ] || { echo 'a call could not be recorded' && return 1; }
    [ ! -e "$records/$1.calls" ] || tail -n "+$(($2 + 1))" "$records/$1.calls"
}

# add GROUP PRIMITIVE: a group begins with its first resource, stopped. As on Windows its resources
# do not wait for each other, and it stays where it is.
add() {
    program=$2
    if has "$1"; then
        cibadmin --modify --xml-text "<group id='$1'>$program</group>"
    else
        cibadmin --create --scope resources --xml-text "<group id='$1'>
            <meta_attributes id='$1-meta'>
            <nvpair id='$1-role' name='target-role' value='Stopped'/>
            <nvpair id='$1-ordered' name='ordered' value='false'/>
            <nvpair id='$1-stays' name='resource-stickiness' value='100'/>
            </meta_attributes>$program</group>"
    fi
}

# prefer GROUP NODE: less than it likes to stay, so it begins there and does not fail back.
prefer() {
    cibadmin --create --scope constraints \
        --xml-text "<rsc_location id='$1-first' rsc='$1' node='$2' score='1'/>"
}

settle() {
    if [ -n "${CIB_file:-}" ]; then simulate; else crm_resource --wait --timeout "${1:-60s}"; fi
}

# A move is a constraint, which must not outlast it.
move() {
    crm_resource --move --resource "$@" && settle && crm_resource --clear --resource "$1"
}

is_promotable() {
    crm_mon --output-as xml --inactive | grep -F "<clone id=\"$1\"" | grep -q 'multi_state="true"'
}

# constrain ROLE NODE ATTRIBUTES
constrain() {
    cibadmin --modify --allow-create --scope constraints \
        --xml-text "<rsc_location id='la-pin-$1' rsc='$1' node='$2' score='INFINITY' $3/>"
}

# pin ROLE NODE: moves a role of the user's by a constraint of our own, and leaves theirs alone.
# Schemas before that of Pacemaker 2.1 call the promoted role Master.
pin() {
    if is_promotable "$1"; then
        constrain "$@" "role='Promoted'" >/dev/null 2>&1 || constrain "$@" "role='Master'"
    else
        constrain "$@" ''
    fi && settle 30m
}

unpin() {
    pins="//rsc_location[starts-with(@id, 'la-pin-')]"
    constraints=$(cibadmin --query --scope constraints) || return
    case $constraints in *la-pin-*) cibadmin --delete-all --force --xpath "$pins" ;; esac
}

owner() {
    if is_promotable "$1"; then
        crm_resource --locate --resource "$1" | sed -nE 's/.* on: ([^ ]+) (Promoted|Master) *$/\1/p'
    else
        crm_resource --locate --quiet --resource "$1"
    fi | sort -u
}

# restore ROLE NODE
restore() {
    [ "$(owner "$1")" = "$2" ] || { pin "$@"; unpin && settle 30m; } || return
    [ "$(owner "$1")" = "$2" ] || { echo "$1 is not on $2" && return 1; }
}

# revive ROLE NODE...: clears its failures, and bans it from those nodes while it starts. A ban
# stays if the role would start there without it, as an instance of a clone does.
revive() {
    revived=$1
    shift
    for node; do
        cibadmin --modify --allow-create --scope constraints --xml-text "<rsc_location
            id='la-ban-$revived-$node' rsc='$revived' node='$node' score='-INFINITY'/>" || return
    done
    crm_resource --cleanup --resource "$revived" >/dev/null && settle 30m || return
    for node; do
        lift="cibadmin --delete --xpath \"//rsc_location[@id='la-ban-$revived-$node']\""
        if plan=$(forecast "$lift") && ! echo "$plan" | grep -q "^#action .* start $node\$"; then
            eval "$lift" || return
        else
            echo "warning: $revived stays banned from $node; once that is repaired, run: $lift"
        fi
    done
}

# simulate OPTION...: plays a transition on the copy of the configuration, and prints its actions.
simulate() {
    played=$(crm_simulate --xml-file "$CIB_file" --simulate --save-output "$CIB_file.next" "$@") ||
        { echo "$played" && return 1; }
    echo "$played" |
        sed -nE 's/.*Resource action: +([^ ]+) +([a-z_]+) on ([^ ]+).*/#action \1 \2 \3/p'
    mv "$CIB_file.next" "$CIB_file"
}

# forecast COMMAND...: runs each on a copy of the configuration, which Pacemaker's tools use instead
# of the cluster if CIB_file names it. What the cluster is about to do anyway comes before any step.
forecast() (
    copy=$(mktemp -d) || exit
    trap 'rm -r "$copy"' EXIT
    cibadmin --query >"$copy/cib" || exit
    export CIB_file="$copy/cib"
    simulate || exit
    for step; do
        echo '#step'
        [ -z "$step" ] || { eval "$step" && simulate; } || exit
        echo '#state'
        crm_mon --output-as xml --inactive --exclude all --include nodes,resources || exit
    done
)

run_line() {
    output=$(sh -c "$1" 2>&1) || { echo "exit code $?: $output" && return 1; }
}

discard() {
    cibadmin --query >/dev/null || return
    has "$1" || return 0
    # Failures would count against the next resource of the same name.
    role "$1" Stopped && settle && crm_resource --cleanup --resource "$1" && settle &&
        cibadmin --delete-all --force --xpath "//rsc_location[@rsc='$1']" &&
        crm_resource --delete --resource "$1" --resource-type group
}

# Each link of corosync has the port after that of the one before, and multicast also the port
# below it, unless the configuration says otherwise.
ports() {
    corosync-cmapctl | sed -n 's/^totem\.interface\.[0-9]*\.mcastport .*= //p' |
        { seq 5404 5412 && while read -r port; do seq "$((port - 1))" "$port"; done; } |
        sort -u | paste -sd, -
}

# cut_off TABLE SECONDS ADDRESS...: the kernel forgets the addresses after so many seconds.
cut_off() {
    table=$1 seconds=$2 ports=$(ports)
    shift 2
    {
        echo "table inet $table {"
        echo 'set peers-ip { type ipv4_addr; flags timeout; }'
        echo 'set peers-ip6 { type ipv6_addr; flags timeout; }'
        for way in 'input saddr' 'output daddr'; do
            echo "chain ${way% *} { type filter hook ${way% *} priority -1;"
            for family in ip ip6; do
                echo "$family ${way#* } @peers-$family meta l4proto { udp, sctp }" \
                    "th dport { $ports } counter drop"
            done
            echo '}'
        done
        echo '}'
        for address; do
            case $address in *:*) family=ip6 ;; *) family=ip ;; esac
            echo "add element inet $table peers-$family { $address timeout ${seconds}s }"
        done
    } | nft -f -
}

# is_cut TABLE: its rules stand, and have dropped packets of corosync if that runs.
is_cut() {
    for _ in 1 2 3 4 5 6 7 8 9 10; do
        rules=$(nft list table inet "$1") || return
        case $rules in *expires*) ;; *) echo "the rule $1 has expired" && return 1 ;; esac
        case $rules in *'counter packets '[1-9]*) return ;; esac
        if stopped >/dev/null; then return; fi
        sleep 1
    done
    echo "the rule $1 has dropped no packet, so corosync uses other addresses or ports"
    return 1
}

echo '#la-ready'
