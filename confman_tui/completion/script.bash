%(complete_func)s() {
    local item
    COMPREPLY=()
    if [[ $3 == *[\<\>] ]]; then  # the file of a redirection
        compopt -o default
        return
    fi
    while IFS= read -r item; do
        case $item in
            plain,*/) COMPREPLY+=("${item#*,}"); compopt -o nospace ;;
            plain,*) COMPREPLY+=("${item#*,}") ;;
            file,*) compopt -o default ;;
            dir,*) compopt -o dirnames ;;
        esac
    done < <(COMP_REPLACED=$2 %(complete_var)s=bash_complete %(complete_func)s_request "${1/#\~/$HOME}")
}

%(complete_func)s_request() {
    unset COMP_WORDS  # an array can't be exported
    COMP_WORDS=${COMP_LINE:0:COMP_POINT} "$1" 2>/dev/null
}

complete -o nosort -F %(complete_func)s %(prog_name)s
