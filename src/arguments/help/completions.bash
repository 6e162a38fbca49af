
# Offers both files and the names of the catalogue where a command expects a scenario.
_leaselab_with_scenarios() {
    local names='' with_value='' word first=1
    # The options that all commands have may come before the command.
    while [[ ${COMP_WORDS[first]-} =~ ^(-.*|=|auto|always|never)$ ]] && ((first < COMP_CWORD)); do
        first=$((first + 1))
    done
    case "${COMP_WORDS[*]:first:COMP_CWORD-first} " in
        # CASES
    esac
    if [[ -z $names || $2 == -* || " $with_value = " == *" $3 "* ]]; then
        _leaselab "$@"
        return
    fi
    COMPREPLY=()
    while IFS= read -r word; do
        COMPREPLY+=("$word")
    done < <(compgen -f -- "$2"; compgen -W "$names" -- "$2")
    compopt -o filenames 2>/dev/null || true
}
complete -F _leaselab_with_scenarios -o bashdefault -o default leaselab
