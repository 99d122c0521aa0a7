#compdef %(prog_name)s

%(complete_func)s() {
    local item program=${(Q)words[1]/#\~/$HOME}
    local line="${words[1,CURRENT-1]} $QIPREFIX$IPREFIX$PREFIX"
    local -a values folders
    for item in ${(f)"$(COMP_WORDS=$line %(complete_var)s=zsh_complete $program 2>/dev/null)"}; do
        case $item in
            plain,[^:]#/) folders+=("${item#*,}") ;;
            plain,*) values+=("${item#*,}") ;;
            file,*) compset -P 1 '--*='; _files; return ;;
            dir,*) compset -P 1 '--*='; _path_files -/; return ;;
        esac
    done
    _describe -V %(prog_name)s values -- folders -S ''
}

if [[ $zsh_eval_context[-1] == loadautofunc ]]; then  # from a file on the fpath
    %(complete_func)s "$@"
else
    # compinit would ask about folders that others can write to, so -i leaves them out. If compinit's own folder is
    # such a one, that would protect nothing and leave no completion, so -u uses them.
    (( $+functions[compdef] )) || () {
        local -a own_folders=(${^fpath}/compinit(N:h))
        autoload -Uz compaudit compinit
        if compaudit $own_folders[1] &>/dev/null; then compinit -i; else compinit -u; fi
    }
    compdef %(complete_func)s %(prog_name)s
fi
