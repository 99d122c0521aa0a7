function %(complete_func)s
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l program (string replace -r '^~' $HOME -- $words[1])
    command -q $program; or return
    set -l line (string escape -- $words) "$current"
    for item in (COMP_WORDS="$line" %(complete_var)s=fish_complete $program 2>/dev/null)
        # For a command that it does not know, fish completes paths.
        switch $item
            case 'plain,*'
                string replace 'plain,' '' -- $item
            case 'file,*'
                complete -C "%(complete_func)s_path $current"
            case 'dir,*'
                complete -C "%(complete_func)s_path $current" | string match -- '*/'
        end
    end
end

complete --command %(prog_name)s --erase
complete --command %(prog_name)s --no-files --keep-order --arguments '(%(complete_func)s)'
