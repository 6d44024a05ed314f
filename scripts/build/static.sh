#!/usr/bin/env bash
# Writes the statically linked program, with its licences and notices, for the image and the
# tarball.
#
#   scripts/build/static.sh DIRECTORY
#
# IMAGE_PROFILE is the profile of cargo. PYGMY_STATIC_BIN names a static binary and skips the build.

set -euo pipefail
directory=$(realpath -m "${1:?name a directory}")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
umask 022

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh

install -D -m 644 -t "$directory" LICENSE-MIT LICENSE-APACHE
if [[ -n ${PYGMY_STATIC_BIN:-} ]]; then
    install -s "$PYGMY_STATIC_BIN" "$directory/pygmy"
else
    if glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) && ! sort -CV <<<"glibc 2.34"$'\n'"$glibc"
    then
        die "a static program cannot resolve host names with $glibc; build with 2.34 or newer"
    fi
    # The flags apply to the last crate only, so the libraries of the normal build are reused.
    # With --emit, the normal program is not replaced.
    cargo rustc --locked --profile "${IMAGE_PROFILE:-release}" --bin pygmy -- \
        -C target-feature=+crt-static -C strip=symbols --emit "link=$directory/pygmy"
fi

{
    scripts/build/notices.py
    printf '\n%s\n' "$(printf '=%.0s' {1..100})"
    echo "The GNU C Library: LGPL-2.1-or-later. Its source code is at https://sourceware.org/glibc."
    for text in /usr/share/doc/libc6/copyright /usr/share/common-licenses/LGPL-2.1; do
        if [[ -f $text ]]; then echo && cat "$text"; fi
    done
} >"$directory/third-party-notices"
