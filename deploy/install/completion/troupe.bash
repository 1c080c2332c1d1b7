# The program completes commands and flags itself. File names are the fallback.
complete -o default -C troupe troupe
complete -o default -C consul consul
