# Read by the shell of a node; every later line of its input is `answer COMMAND`. Nothing is written
# to the node's disk.
# shellcheck shell=sh
PATH=$PATH:/usr/sbin:/sbin
export LC_ALL=C

answer() {
    if said=$(eval "$1" 2>&1 </dev/null); then ok=true; else ok=false; fi
    said=$(printf %s "$said" | tr '\001-\037' ' ' | sed 's/[\\"]/\\&/g')
    printf '#la {"ok":%s,"text":"%s"}\n' "$ok" "$said"
}

setup() {
    keys=$(corosync-cmapctl) || return
    echo "$keys" | sed -n 's/^nodelist\.node\.\([0-9]*\)\.ring\([0-9]\)_addr .*= /\1 \2 /p' |
        while read -r place ring host; do
            node=$(echo "$keys" | sed -n "s/^nodelist\.node\.$place\.name .*= //p")
            address=$(getent ahosts "$host" | sed 's/ .*//; q')
            echo "<adapter ring='$ring' node='${node:-$host}' address='${address:-$host}'/>"
        done
    if echo "$keys" | grep -q '^quorum\.device\.model'; then echo '<device/>'; fi
    echo "$keys" | sed -n 's/^nodelist\.node\.\([0-9]*\)\.quorum_votes .*= /\1 /p' |
        while read -r place votes; do
            node=$(echo "$keys" | sed -n "s/^nodelist\.node\.$place\.name .*= //p")
            echo "<votes node='$node' is='$votes'/>"
        done
    echo "$keys" | grep -e '^runtime\.config\.totem\.' -e '^runtime\.votequorum\.' -e '^quorum\.' |
        sed -n "s/^\([a-z_.]*\) .*= \([0-9a-z]*\)\$/<key name='\1' is='\2'\/>/p"
    corosync-quorumtool -s | sed -n "s/^ *[0x]* *\([0-9]*\) *Qdevice.*/<key name='qdevice' is='\1'\/>/p"
    cibadmin --query --scope crm_config
    if nft list tables >/dev/null 2>&1; then echo '<firewall/>'; fi
}

look() {
    command -v crm_mon >/dev/null || { echo 'crm_mon is not installed'; return 1; }
    echo "<host name='$(crm_node --name 2>/dev/null || uname -n)'/>"
    if name=$(corosync-cmapctl -g totem.cluster_name 2>/dev/null); then
        echo "<service cluster='${name##* = }'/>"
        corosync-quorumtool -s 2>/dev/null |
            sed -n "s/^\([A-Za-z ]*\): *\([0-9][0-9]*\).*/<count of='\1' is='\2'\/>/p"
        crm_mon --output-as xml --inactive 2>/dev/null
    fi
    # The agent Dummy runs where its file is, whatever the cluster believes.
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

# add_program GROUP RESOURCE: a group begins with its first resource, stopped. As on Windows its
# resources do not wait for each other, and it stays where it is.
add_program() {
    program="<primitive id='$2' class='ocf' provider='pacemaker' type='Dummy'>
        <instance_attributes id='$2-is'>
        <nvpair id='$2-state' name='state' value='/run/$2.state'/>
        </instance_attributes></primitive>"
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
    crm_resource --wait --timeout 60s
}

# A move is a constraint, which must not outlast it.
move() {
    crm_resource --move --resource "$@" && settle && crm_resource --clear --resource "$1"
}

discard() {
    cibadmin --query >/dev/null || return
    has "$1" || return 0
    role "$1" Stopped && settle &&
        cibadmin --delete-all --force --xpath "//rsc_location[@rsc='$1']" &&
        crm_resource --delete --resource "$1" --resource-type group
}

# cut_off TABLE ADDRESS...: corosync speaks UDP, and SSH goes on.
cut_off() {
    table=$1
    shift
    for way in 'input saddr' 'output daddr'; do
        echo "table inet $table { chain ${way% *} { type filter hook ${way% *} priority -1;"
        for address; do
            case $address in *:*) family=ip6 ;; *) family=ip ;; esac
            echo "$family ${way#* } $address meta l4proto udp drop"
        done
        echo '}; }'
    done | nft -f -
}
