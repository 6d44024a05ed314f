#!/bin/sh
# Compiles a crate of the workspace for libFuzzer: records the covered code and the compared values.
# Optimization level 1 tries more inputs per second, and is worth its time in the crates that are
# mostly parsers. The checks of the dev profile stay enabled.
rustc=$1
shift
case $CARGO_PKG_NAME in
pygmy-storage | pygmy-table | pygmy-fuzz) level=1 ;;
*) level=0 ;;
esac
exec "$rustc" "$@" -Cpasses=sancov-module \
    -Cllvm-args=-sanitizer-coverage-level=4 \
    -Cllvm-args=-sanitizer-coverage-inline-8bit-counters \
    -Cllvm-args=-sanitizer-coverage-pc-table \
    -Cllvm-args=-sanitizer-coverage-trace-compares \
    -Copt-level="$level" -Cdebug-assertions=on -Coverflow-checks=on
