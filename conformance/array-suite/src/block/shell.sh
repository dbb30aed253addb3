# What a host's shell reads first. Requests follow, one call of `request` a line.
# shellcheck shell=sh
exec 2>&1
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
work=$(mktemp -d) || exit
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP PIPE TERM

# request INPUT COMMAND...: INPUT is in octal escapes. The reply has the command's messages, its
# exit code, and its output in hexadecimal. The input is a file because nvme does one read only.
request() {
    # shellcheck disable=SC2059 # The format is the data.
    printf "$1" >"$work/in"
    shift
    "$@" <"$work/in" >"$work/out"
    printf '\n#looksalive exit %s\n' "$?"
    [ ! -s "$work/out" ] || od -An -v -tx1 "$work/out"
    echo '#looksalive end'
}

# examine DEVICE: lines of a key and a value, from sysfs.
examine() {
    [ -e "$1" ] || { echo missing yes && return; }
    numbers=$(stat -L -c '0x%t 0x%T' "$1")
    number=$((${numbers% *})):$((${numbers#* }))
    if [ -b "$1" ]; then set -- "/sys/dev/block/$number"; else
        set -- "/sys/dev/char/$number"/device/block/*
    fi
    [ -d "$1" ] || return 0
    disk=$(readlink -f "$1")
    echo "sysfs $disk"
    for file in partition dm/uuid dm/name nsid wwid size queue/logical_block_size \
        device/scsi_level device/model device/serial device/firmware_rev; do
        ! { read -r value <"$disk/$file"; } 2>/dev/null || echo "$file $value"
    done
    for path in "$disk"/slaves/*; do
        [ ! -e "$path" ] || echo "path $(readlink -f "$path")"
    done
    for host in /sys/class/spi_host/*; do
        [ ! -e "$host" ] || echo "parallel ${host##*/}"
    done
    for tool in sg_raw mpathpersist nvme; do
        ! command -v $tool >/dev/null || echo "tool $tool"
    done
    echo "uid $(id -u)"
    users "$disk"
}

# users SYSFS-FOLDER: what has a disk or one of its partitions in use. The partitions of a
# multipath map are maps themselves.
users() {
    read -r number <"$1/dev"
    name=/dev/${1##*/}
    [ ! -e "$1/dm/name" ] || name=/dev/mapper/$(cat "$1/dm/name")
    # Btrfs is listed with a number of its own, so the name is compared too.
    awk -v number="$number" -v name="$name" \
        '$3 == number || $(NF - 1) == name { print "mount", $5 }' /proc/self/mountinfo
    ! grep -qs "^/dev/${1##*/} " /proc/swaps || echo "mount swap"
    for part in "$1"/*/partition; do
        [ ! -e "$part" ] || users "${part%/*}"
    done
    for holder in "$1"/holders/*; do
        [ -e "$holder" ] || continue
        case $(cat "$holder/dm/uuid" 2>/dev/null) in
        part*) users "$holder" ;;
        mpath-*) echo "map $(cat "$holder/dm/name")" ;;
        *) echo "holder $(cat "$holder/dm/name" 2>/dev/null || echo "${holder##*/}")" ;;
        esac
    done
}
