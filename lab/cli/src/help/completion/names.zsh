_looksalive() {
    local -a names
    local found=1
    names=(${(f)"$($words[1] completion zsh -- ${(Q)words[1,CURRENT-1]} 2>/dev/null)"})
    compadd -a names && found=0
    # Where a built-in lab may stand, a file may too.
    [[ $found = 0 && $words[2] != (check|job|new|open|parity|replay|run|shrink|swarm|up) ]] && return
    _looksalive_words "$@" || return found
}
