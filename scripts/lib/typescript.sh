# shellcheck shell=bash
# Checks TypeScript. Needs node and npm.

# The package `typescript` is version 6, whose API the generators need. `tsc` is version 7.
readonly TYPESCRIPT=(
    typescript@npm:@typescript/typescript6@6.0.2 @typescript/native@npm:typescript@7.1.2
    @types/node@26
)

# install_typescript DIRECTORY [PACKAGE]...: installs the compiler and these packages.
# openapi-typescript works with version 6, but declares only 5.
install_typescript() {
    mkdir -p "$1" && printf '{"private": true, "type": "module"}\n' >"$1/package.json" &&
        npm install --prefix "$1" --silent --no-audit --no-fund --legacy-peer-deps \
            "${TYPESCRIPT[@]}" "${@:2}"
}

# check_typescript FILE...: in a directory with the compiler. Node.js runs what it accepts.
check_typescript() {
    npx tsc --strict --noUncheckedIndexedAccess --erasableSyntaxOnly --skipLibCheck --noEmit \
        --target es2025 --module nodenext --types node "$@"
}
