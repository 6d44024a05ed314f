"""Fills a new shop with the products and orders of some years, by SQL."""

from collections import Counter

from shop import Product

VARIATIONS, SIZES = 20_000, 10
ORDERS, LINES_PER_ORDER, OPEN_ORDERS = 100_000, 2, 1000
# The ids follow these, which are above those of a new shop.
PARENT_BASE, VARIATION_BASE, ORDER_BASE = 1000, 10_000, 100_000
SECONDS_BETWEEN_ORDERS = 900


def variation(number):
    """The first has the number 0."""
    return Product(VARIATION_BASE + number, f"LARGE-{number}")


def stock(number):
    return 50 + number % 7


def open_units():
    """The units in open orders, for the number of each variation."""
    units = Counter()
    for line in range((ORDERS - OPEN_ORDERS) * LINES_PER_ORDER, ORDERS * LINES_PER_ORDER):
        units[line * 7 % VARIATIONS] += 1 + line % 3
    return units


def fill(shop, storage):
    orders = _own_tables() if storage == "hpos" else _order_posts()
    shop.sql(";".join(["SET sql_mode = ''", *_products(), *orders, *_lines()]))
    shop.sql(f"ANALYZE TABLE {', '.join(shop.sql('SHOW TABLES').split())}")


def _insert(table, count, **columns):
    """Each column is an expression of `seq`, which counts the rows from 0."""
    names, values = ", ".join(columns), ", ".join(map(str, columns.values()))
    return f"INSERT INTO wp_{table} ({names}) SELECT {values} FROM seq_0_to_{count - 1}"


def _meta(table, count, owner, **values):
    """The rows of one owner lie together, as in a shop that has grown."""
    ((column, owner_id),) = owner.items()
    keys, texts = ", ".join(f"'{key}'" for key in values), ", ".join(map(str, values.values()))
    return f"""INSERT INTO wp_{table} ({column}, meta_key, meta_value)
        SELECT {owner_id}, ELT(place, {keys}), ELT(place, {texts})
        FROM (SELECT seq DIV {len(values)} AS seq, seq % {len(values)} + 1 AS place
            FROM seq_0_to_{count * len(values) - 1}) numbers"""


def _posts(count, base, kind, status, date="UTC_TIMESTAMP() - INTERVAL 3 YEAR", **columns):
    dates = dict.fromkeys(
        ("post_date", "post_date_gmt", "post_modified", "post_modified_gmt"), date
    )
    names = {"post_title": "CONCAT('Shirt ', seq)", "post_name": f"CONCAT('{kind}-', seq)"}
    own = {"ID": f"{base} + seq", "post_type": f"'{kind}'", "post_status": status}
    return _insert("posts", count, **own, **dates, **names, **columns)


def _products():
    parents, parent, own = VARIATIONS // SIZES, f"{PARENT_BASE} + seq", f"{VARIATION_BASE} + seq"
    sizes = " | ".join(map(str, range(SIZES)))
    attributes = (
        f'a:1:{{s:4:"size";a:6:{{s:4:"name";s:4:"size";s:5:"value";s:{len(sizes)}:"{sizes}";'
        's:8:"position";i:0;s:10:"is_visible";i:1;s:12:"is_variation";i:1;'
        's:11:"is_taxonomy";i:0;}}'
    )
    variable = """(SELECT term_taxonomy_id FROM wp_term_taxonomy JOIN wp_terms USING (term_id)
        WHERE taxonomy = 'product_type' AND slug = 'variable')"""
    sku, units = "CONCAT('LARGE-', seq)", "50 + seq % 7"
    common = {"_price": 10, "_stock_status": "'instock'", "_backorders": "'no'", "total_sales": 0}
    common |= {"_virtual": "'no'", "_downloadable": "'no'", "_tax_status": "'taxable'"}
    yield _posts(parents, PARENT_BASE, "product", "'publish'")
    yield _insert("term_relationships", parents, object_id=parent, term_taxonomy_id=variable)
    meta = {"_manage_stock": "'no'", "_product_attributes": f"'{attributes}'"}
    yield _meta("postmeta", parents, {"post_id": parent}, **common, **meta)
    family = f"{PARENT_BASE} + seq DIV {SIZES}"
    yield _posts(VARIATIONS, VARIATION_BASE, "product_variation", "'publish'", post_parent=family)
    meta = {"_manage_stock": "'yes'", "_sku": sku, "_stock": units, "_regular_price": 10}
    meta |= {"attribute_size": f"seq % {SIZES}"}
    yield _meta("postmeta", VARIATIONS, {"post_id": own}, **common, **meta)
    lookup = {"min_price": 10, "max_price": 10, "stock_status": "'instock'"}
    yield _insert("wc_product_meta_lookup", parents, product_id=parent, **lookup)
    lookup |= {"sku": sku, "stock_quantity": units}
    yield _insert("wc_product_meta_lookup", VARIATIONS, product_id=own, **lookup)


ORDER = f"{ORDER_BASE} + seq"
DATE = f"UTC_TIMESTAMP() - INTERVAL ({ORDERS} - seq) * {SECONDS_BETWEEN_ORDERS} SECOND"
IS_OPEN = f"seq >= {ORDERS - OPEN_ORDERS}"
STATUS = f"IF({IS_OPEN}, IF(seq % 10, 'wc-processing', 'wc-on-hold'), 'wc-completed')"
EMAIL = "CONCAT('buyer', seq, '@example.org')"


def _own_tables():
    yield _posts(ORDERS, ORDER_BASE, "shop_order_placehold", "'draft'", DATE)
    yield _insert(
        "wc_orders",
        ORDERS,
        id=ORDER,
        type="'shop_order'",
        status=STATUS,
        currency="'USD'",
        total_amount=40,
        customer_id=0,
        parent_order_id=0,
        billing_email=EMAIL,
        date_created_gmt=DATE,
        date_updated_gmt=DATE,
    )
    yield _insert(
        "wc_order_operational_data",
        ORDERS,
        order_id=ORDER,
        created_via="'checkout'",
        order_key="CONCAT('wc_order_', seq)",
        order_stock_reduced=1,
        date_completed_gmt=f"IF({IS_OPEN}, NULL, {DATE})",
    )


def _order_posts():
    yield _posts(ORDERS, ORDER_BASE, "shop_order", STATUS, DATE)
    yield _meta(
        "postmeta",
        ORDERS,
        {"post_id": ORDER},
        _order_currency="'USD'",
        _order_total=40,
        _customer_user=0,
        _billing_email=EMAIL,
        _created_via="'checkout'",
        _order_key="CONCAT('wc_order_', seq)",
        _order_stock_reduced="'yes'",
        _date_completed=f"IF({IS_OPEN}, '', UNIX_TIMESTAMP({DATE}))",
    )


def _lines():
    count, number, quantity = ORDERS * LINES_PER_ORDER, f"seq * 7 % {VARIATIONS}", "1 + seq % 3"
    yield _insert(
        "woocommerce_order_items",
        count,
        order_item_id="seq + 1",
        order_id=f"{ORDER_BASE} + seq DIV {LINES_PER_ORDER}",
        order_item_name="'Shirt'",
        order_item_type="'line_item'",
    )
    yield _meta(
        "woocommerce_order_itemmeta",
        count,
        {"order_item_id": "seq + 1"},
        _product_id=f"{PARENT_BASE} + ({number}) DIV {SIZES}",
        _variation_id=f"{VARIATION_BASE} + {number}",
        _qty=quantity,
        _reduced_stock=quantity,
        _line_total=f"10 * ({quantity})",
    )
