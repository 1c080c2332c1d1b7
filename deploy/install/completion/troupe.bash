# The program completes commands, flags, keys and services itself. File names are the fallback.
complete -o default -C troupe troupe
complete -o default -C consul consul
