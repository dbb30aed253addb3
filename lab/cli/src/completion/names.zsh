_looksalive() {
    local -a names
    local found=1
    names=(${(f)"$($words[1] completion zsh -- ${(Q)words[1,CURRENT-1]} 2>/dev/null)"})
    compadd -a names && found=0
    _looksalive_words "$@" || return found
}
