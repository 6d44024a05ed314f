# shellcheck shell=bash
# The sources of the last released plugins, below target/. A script first sets TARGET.

readonly RELEASED_PLUGINS_COMMIT=bcdcb34
RELEASED=$(realpath -m "$TARGET/released-plugins")
readonly RELEASED

# One scene expects a result that the store has corrected: a van that has sold a unit more than it
# had now lowers the offer, until its delivery is entered.
correct_scenes() {
    local offer='  await expect({ main: 2, town: 7 }'
    local delivery='  await store.bookDelivery({ location: "van", reference: "late", ...rye(1) });'
    sed -i "s/^$offer, 8);/$offer, 7);\n$delivery\n&/" "$1/integrations/medusa/scenes/locations.ts"
}

# in_release COMMAND...: runs a script of that commit, whose builds go below $RELEASED.
in_release() {
    if [[ ! -d $RELEASED/source ]]; then
        git cat-file -e "$RELEASED_PLUGINS_COMMIT^{commit}" ||
            die "this clone lacks the commit $RELEASED_PLUGINS_COMMIT; run git fetch --unshallow"
        mkdir -p "$RELEASED/partial"
        git archive "$RELEASED_PLUGINS_COMMIT" | tar -x -C "$RELEASED/partial"
        correct_scenes "$RELEASED/partial"
        mv "$RELEASED/partial" "$RELEASED/source"
    fi
    env --chdir "$RELEASED/source" CARGO_TARGET_DIR="$RELEASED" "$@"
}
