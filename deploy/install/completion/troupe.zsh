#compdef troupe consul
# The program completes commands, flags, keys and services itself. File names are the fallback.
local -a fitting
fitting=("${(@f)$(COMP_LINE="${words[1,CURRENT-1]} $PREFIX" ${~words[1]})}")
if [[ -n $fitting ]]; then
  compadd -a fitting
else
  _files
fi
