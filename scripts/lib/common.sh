# shellcheck shell=bash
# Messages of a script that sources this file. Each begins with the name of that script.

# The exit code of `die`. A script may set another one.
DIE_STATUS=1

say() { printf '%s: %s\n' "$(basename "$0" .sh)" "$*"; }

die() {
    say "$*" >&2
    exit "$DIE_STATUS"
}
