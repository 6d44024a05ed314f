# shellcheck shell=bash
# Compiles TypeScript for a check. Needs node and npm.

# The types are those of the oldest Node.js that is supported.
readonly TYPESCRIPT=(typescript@5.9.3 @types/node@20)

# install_typescript DIRECTORY [PACKAGE]...: installs the compiler and these packages.
install_typescript() {
    mkdir -p "$1" && printf '{"private": true, "type": "module"}\n' >"$1/package.json" &&
        npm install --prefix "$1" --silent --no-audit --no-fund "${TYPESCRIPT[@]}" "${@:2}"
}

# compile_typescript FILE...: in a directory with the compiler. Node.js 22 can run what it accepts
# without it.
compile_typescript() {
    npx tsc --strict --noUncheckedIndexedAccess --erasableSyntaxOnly --skipLibCheck \
        --target es2022 --module nodenext "$@"
}
