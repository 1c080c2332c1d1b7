# shellcheck shell=bash disable=SC2034  # the sourcing scripts use the variables
# Sourced by the scripts that bundle the program with this host's libraries. Sets $work, a temporary directory.
deploy=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
umask 022
# For a cross-built program, deploy/package sets TROUPE_CROSS to its processor.
tool_prefix=${TROUPE_CROSS:+$TROUPE_CROSS-linux-gnu-}
emulator=${TROUPE_CROSS:+qemu-$TROUPE_CROSS}

fail() { echo "$*" >&2; exit 1; }
usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; }

command -v dpkg-query >/dev/null ||
  fail "$0 needs a Debian host: it takes the libraries and their licence notices from dpkg. The result runs on other distributions."

# Takes the arguments `PACKAGE.deb|PROGRAM [DIRECTORY]`. Sets $program (a stripped copy), $version, $architecture and $to.
take_program() {
  case ${1:-} in -h|--help) usage; exit 0 ;; esac
  (($# == 1 || $# == 2)) || { usage >&2; exit 2; }
  [ -f "$1" ] || fail "$1 is not a file"
  program=$work/troupe
  if [[ $1 == *.deb ]]; then
    to=${2:-$(dirname "$1")}
    dpkg-deb --fsys-tarfile "$1" | tar -xO ./usr/bin/troupe >"$program"
    chmod 755 "$program"
  else
    to=${2:-.}
    "${tool_prefix}strip" --strip-debug -o "$program" "$1"  # crash reports need the function names
  fi
  [ -d "$to" ] || fail "$to is not a directory"
  version=$($emulator "$program" version | sed -n 's/^Revision troupe-//p') || version=
  [ -n "$version" ] || fail "$1 is not a troupe that runs on this host"
  architecture=$(dpkg --print-architecture)
}

# The shared libraries of these programs, with the loader, one path a line.
libraries_of() {
  local listed
  if [ -z "$emulator" ]; then
    listed=$(ldd "$@")
  else
    listed=$(printf '%s\0' "$@" | xargs -0 -n 1 "$emulator" -E LD_TRACE_LOADED_OBJECTS=1)
  fi
  if grep 'not found' <<<"$listed" >&2; then fail "install these libraries first"; fi
  sed -n 's/^\t\(.* => \)\{0,1\}\(\/.*\) (0x[0-9a-f]*)$/\2/p' <<<"$listed" | sort -u
}

# The same files make the same archive.
archive() { tar --sort=name --mtime=@0 --numeric-owner "$@"; }
