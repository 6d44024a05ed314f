#!/usr/bin/env bash
# Plays the scenes of the last released plugins, with these plugins, against this store.
#
#   scripts/check/released-plugins-check.sh               both plugins
#   scripts/check/released-plugins-check.sh medusa [kit]  one, perhaps only the matching scenes
#
# Needs what scripts/check/medusa-check.sh needs. PYGMY_BIN names another binary and skips its
# build.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# shellcheck source=scripts/lib/common.sh
source scripts/lib/common.sh
readonly TARGET="${CARGO_TARGET_DIR:-target}"
readonly RELEASED_PLUGINS_COMMIT=fdaf3da
# shellcheck source=scripts/lib/released-plugins.sh
source scripts/lib/released-plugins.sh

# Changes only the scenes, and nothing that it has changed before. The plugins stay as released.
correct_scenes() {
    # The office takes three upgrade steps of the changelog: it insists on the erasure of an
    # unshipped order, gives a new token a location, and lets a branch offer found units.
    in_release sed -i 's/body: { reference: true }/body: { unshipped: true } as object/' \
        integrations/vendure/scenes/office.ts
    in_release sed -i 's/"east-2", shop: true }/"east-2", shop: true, location: "any" }/' \
        integrations/vendure/scenes/adoption.ts
    in_release sed -i 's/\(pooled: to === "town"\) }/\1, withhold_found: false }/' \
        integrations/vendure/scenes/locations.ts
    # It also confirms that a former SKU means a new item.
    local item='{ sku: "red", title: "Red", topic: "North", price_cents: 1, stock: 2 }'
    local call="{ query: { take: true }, body: $item } as never"
    local take="store.request(\"POST\", \"/v1/items\", $call)"
    in_release sed -i "s|eventually(() => business.item(\"red\"))|$take|" \
        integrations/medusa/scenes/month.ts
    # A clerk replaces a former SKU, for which a later connection would get no second item.
    local rename='await west.post(`inventory-items/${west.items.get("tpyo")}`, { sku: "type" });'
    in_release sed -i "s|^  assert.doesNotMatch(await west.run(\"adopt\"), [^;]*;\$|& $rename|" \
        integrations/medusa/scenes/month.ts
    # The released plugin for Medusa sells a new product only after its outbox has created the item.
    in_release sed -i 's/^  await west.offer([^;]*);$/& await west.idle();/' \
        integrations/medusa/scenes/{branches,levels,month}.ts
}

[[ ${1:-medusa} =~ ^(medusa|vendure)$ ]] || die "usage: $0 [medusa | vendure] [PATTERN]"
[[ -n ${PYGMY_BIN:-} ]] || cargo build --bin pygmy
PYGMY_BIN=$(realpath "${PYGMY_BIN:-$TARGET/debug/pygmy}")
export PYGMY_BIN
correct_scenes
for plugin in ${1:-vendure medusa}; do in_release "scripts/check/$plugin-check.sh" "${@:2}"; done
