
_looksalive_names() {
    local name found=()
    while IFS= read -r name; do
        printf -v name %q "$name"
        [[ $name == "$2"* ]] && found+=("$name")
    done < <("$1" completion bash -- "${COMP_WORDS[@]:0:COMP_CWORD}" 2>/dev/null)
    if [[ ${#found[@]} -eq 0 ]]; then
        _looksalive "$@"
        return
    fi
    COMPREPLY=("${found[@]}")
    # Where a built-in lab may stand, a file may too.
    case ${COMP_WORDS[1]} in
    check | job | new | open | parity | replay | run | shrink | swarm | up)
        compopt -o filenames 2>/dev/null
        while IFS= read -r name; do COMPREPLY+=("$name"); done < <(compgen -f -- "$2")
        ;;
    esac
}
complete -F _looksalive_names -o bashdefault -o default looksalive
