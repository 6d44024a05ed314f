"""What must be true of a shop after each scene."""

import re
from urllib.parse import quote

from store import Books

HAS_HPOS = """
    SELECT option_value FROM wp_options
    WHERE option_name = 'woocommerce_custom_orders_table_enabled'
"""
SHARED_PRODUCTS = """
    if (!$ids || !has_action('pygmy_tick') || !get_option('pygmy_settings')) {
        return [];
    }
    do_action('pygmy_tick');
    $rows = $wpdb->get_results(
        "SELECT product_id, sku FROM {$wpdb->prefix}pygmy_products
        WHERE state = 'shared' AND product_id IN (" . implode(',', $ids) . ')'
    );
    $stock = fn ($id) => wc_get_product($id)->get_stock_quantity();
    return array_map(fn ($row) => [$row->sku, $stock($row->product_id)], $rows);
"""


def expect(shop, product, *, shown, on_hand, committed=0, held=0):
    """Compares the shop's number, and those of Pygmy."""
    seen = shop.stock(product), shop.store.books(product.sku)
    expected = shown, Books(on_hand, committed, held)
    assert seen == expected, f"{shop.name} and Pygmy have {seen}, and should have {expected}"


def audit(shop):
    ids, shop.products = [product.id for product in shop.products], []
    try:
        for sku, shown in shop.php(SHARED_PRODUCTS, ids=ids):
            text = quote(sku.replace("%", "%25").replace(",", "%2C"), safe="")
            (line,) = shop.store.ask("GET", f"/v1/stock?skus={text}", token=shop.name)["items"]
            number = line["available"] - line["backordered"] + line["held"]
            assert shown == number, f"{shop.name} shows {shown}, and Pygmy has {line}"
        assert shop.sql(HAS_HPOS) == ("yes" if shop.storage == "hpos" else "no")
    finally:
        audit_logs(shop)


def audit_logs(shop):
    logs = (*shop.directory.glob("*.log"), *shop.content.glob("uploads/wc-logs/*.log"))
    token = shop.token_file.read_text().strip()
    for file in (*logs, shop.hosting.directory / "php-fpm.log"):
        assert token not in file.read_text(errors="replace"), f"{file} has the token"
    faults = [line for line in shop.log("debug") if re.search("pygmy|fatal", line, re.I)]
    (shop.directory / "debug.log").write_text("")
    assert not faults, "\n".join(faults[:20])
