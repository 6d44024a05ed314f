# shellcheck shell=bash
# The sources of released plugins, below target/. A script first sets TARGET and
# RELEASED_PLUGINS_COMMIT.

RELEASED=$(realpath -m "$TARGET/released-plugins/$RELEASED_PLUGINS_COMMIT")
readonly RELEASED

# in_release COMMAND...: runs a script of that commit, whose builds go below $RELEASED.
in_release() {
    if [[ ! -d $RELEASED/source ]]; then
        git cat-file -e "$RELEASED_PLUGINS_COMMIT^{commit}" ||
            die "this clone lacks the commit $RELEASED_PLUGINS_COMMIT; run git fetch --unshallow"
        mkdir -p "$RELEASED/partial"
        git archive "$RELEASED_PLUGINS_COMMIT" | tar -x -C "$RELEASED/partial"
        mv "$RELEASED/partial" "$RELEASED/source"
    fi
    env --chdir "$RELEASED/source" CARGO_TARGET_DIR="$RELEASED" "$@"
}
