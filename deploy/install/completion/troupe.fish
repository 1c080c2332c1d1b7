# The program completes commands, flags, keys and services itself. File names are the fallback.
function __troupe_fitting
  set -l program (commandline -opc)[1]
  COMP_LINE=(commandline -cp) $program
end
for name in troupe consul
  complete -c $name -n 'test -n "$(__troupe_fitting)"' -f -a '(__troupe_fitting)'
end
