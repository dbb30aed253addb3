# Read with `.` after common.sh: a real OpenSSH server and client, with keys and settings of their
# own in `folder`. Programs in `$folder/server` come first for whoever logs on; the host `gone`
# never answers. Debian's package of the server starts one that everybody can reach, so where there
# is none it is only unpacked, below `target`; not with INSTALL=no.
# shellcheck shell=sh

unpacked=$checkout/target/tools/sshd
needs ssh openssh-client
provide sshd

mkdir "$folder/server" "$folder/client"
for key in host user; do
    ssh-keygen -q -t ed25519 -N '' -f "$folder/$key"
done
cat >"$folder/sshd.conf" <<EOF
HostKey $folder/host
AuthorizedKeysFile $folder/user.pub
AuthenticationMethods publickey
UsePAM no
StrictModes no
PidFile none
# It stands for the servers of all nodes, each of which would allow 10 log-ons at once.
MaxStartups 200
AcceptEnv STANDS_FOR
SetEnv PATH=$folder/server:/usr/bin:/bin HOME=$folder
EOF
# As root the server runs its first half as a user of its own, in an empty folder. Both come with
# an installation; without one the user is there in a namespace alone.
{ cat /etc/passwd; echo 'sshd:x:65533:65534::/run/sshd:/usr/sbin/nologin'; } >"$folder/passwd"
cat >"$folder/sshd" <<EOF
#!/bin/sh
export LD_LIBRARY_PATH="$unpacked/usr/lib/$(uname -m)-linux-gnu"
set -- "$(command -v sshd)" -e -f "$folder/sshd.conf" "\$@"
[ "\$(id -u)" = 0 ] || exec "\$@"
mkdir -p /run/sshd
! id sshd >/dev/null 2>&1 || exec "\$@"
exec unshare --mount sh -c 'mount --bind "\$0" /etc/passwd && exec "\$@"' "$folder/passwd" "\$@"
EOF
echo "suite $(cat "$folder/host.pub")" >"$folder/known"
cat >"$folder/ssh.conf" <<EOF
HostName 127.0.0.1
HostKeyAlias suite
IdentityFile $folder/user
IdentityAgent none
UserKnownHostsFile $folder/known
Host gone
ProxyCommand false
EOF
printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$folder/ssh.conf" \
    >"$folder/client/ssh"
chmod +x "$folder/sshd" "$folder/client/ssh"
PATH=$folder/client:$PATH
"$folder/sshd" -t || skip "sshd cannot run here (Debian: apt install openssh-server)"

# Has the server listen at `port` of loopback.
serve() {
    port=${PORT:-13722}
    "$folder/sshd" -D -o "ListenAddress=127.0.0.1:$port" 2>"$folder/sshd.log" &
    running="$running $!"
    listens "$port"
}

# check WHAT COMMAND...: one statement; `failed` is 1 once any was wrong.
failed=0
check() {
    what=$1
    shift
    : >"$folder/said"
    if "$@" >"$folder/out" 2>&1; then
        echo "$what: passed"
    else
        echo "$what: failed"
        tail -n 40 "$folder/out" "$folder/said"
        failed=1
    fi
}

# says CODE PATTERN WORDS...: the program, given the file of the cluster, ends so and says that.
says() {
    code=$1 pattern=$2 ended=0
    shift 2
    timeout "${seconds_max:-900}" "$program" "$@" --subject "$folder/cluster.yaml" \
        >"$folder/said" 2>&1 || ended=$?
    [ "$ended" = "$code" ] && grep -q -e "$pattern" "$folder/said"
}
