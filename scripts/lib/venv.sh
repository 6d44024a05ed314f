# shellcheck shell=bash
# Python tools of the checks. A script first sources scripts/lib/common.sh and sets TARGET.

# venv NAME: installs scripts/requirements/NAME.txt into a virtual environment, and sets VENV.
venv() {
    local pinned=scripts/requirements/$1.txt
    VENV=$TARGET/venv-$1
    cmp -s "$pinned" "$VENV/installed.txt" && return
    say "installing $pinned"
    python3 -m venv --clear "$VENV" ||
        die "python3 -m venv failed; on Debian: apt-get install python3-venv"
    "$VENV/bin/pip" install --quiet --disable-pip-version-check --requirement "$pinned" ||
        die "cannot install $pinned; see the error above"
    cp "$pinned" "$VENV/installed.txt"
}
