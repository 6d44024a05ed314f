-- A shop in PostgreSQL. Each step of a checkout is one statement with a unique key.
--
-- The lines of a hold or an order are arrays in its row, which saves a table and its index. Free
-- space in the pages lets updates leave the indexes alone.

CREATE TABLE item (
    id bigint PRIMARY KEY, title text NOT NULL, topic text NOT NULL, price_cents bigint NOT NULL,
    -- The units on hand, and those of them that are reserved or sold.
    stock bigint NOT NULL, promised bigint NOT NULL DEFAULT 0,
    -- See unit_rows.sql.
    has_unit_rows boolean NOT NULL DEFAULT false
) WITH (fillfactor = 70);

CREATE TABLE reservation (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, idempotency_key text NOT NULL UNIQUE,
    customer text NOT NULL, items bigint[] NOT NULL, quantities bigint[] NOT NULL,
    titles text[] NOT NULL, prices_cents bigint[] NOT NULL, total_cents bigint NOT NULL,
    is_held boolean NOT NULL DEFAULT true, expires_at timestamptz NOT NULL
) WITH (fillfactor = 70);

CREATE TABLE orders (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, idempotency_key text NOT NULL UNIQUE,
    reservation bigint NOT NULL, customer text NOT NULL, items bigint[] NOT NULL,
    quantities bigint[] NOT NULL, titles text[] NOT NULL, prices_cents bigint[] NOT NULL,
    total_cents bigint NOT NULL, placed_at timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE shipment (
    order_id bigint PRIMARY KEY, idempotency_key text NOT NULL UNIQUE,
    shipped_at timestamptz NOT NULL DEFAULT now()
);

-- The caller sorts the items by descending number. So no two carts deadlock, and the hot item,
-- which has the lowest number, is locked last.
CREATE FUNCTION reserve(key text, buyer text, ids bigint[], units bigint[]) RETURNS reservation
LANGUAGE plpgsql AS $$
DECLARE
    titles text[] := '{}';
    prices bigint[] := '{}';
    total bigint := 0;
    line record;
    held reservation;
BEGIN
    FOR place IN 1..cardinality(ids) LOOP
        UPDATE item SET promised = promised + units[place]
        WHERE id = ids[place] AND NOT has_unit_rows AND promised + units[place] <= stock
        RETURNING title, price_cents INTO line;
        IF NOT FOUND THEN
            SELECT title, price_cents INTO line FROM item WHERE id = ids[place] AND has_unit_rows;
            IF NOT FOUND OR NOT take_units(ids[place], units[place], true) THEN
                RAISE 'item % is unknown or out of stock', ids[place];
            END IF;
        END IF;
        titles := titles || line.title;
        prices := prices || line.price_cents;
        total := total + units[place] * line.price_cents;
    END LOOP;
    INSERT INTO reservation
        (idempotency_key, customer, items, quantities, titles, prices_cents, total_cents, expires_at)
    VALUES (key, buyer, ids, units, titles, prices, total, now() + interval '15 minutes')
    RETURNING * INTO held;
    RETURN held;
END $$;

CREATE FUNCTION ship(key text, number bigint) RETURNS orders
LANGUAGE plpgsql AS $$
DECLARE
    sold orders;
BEGIN
    SELECT * INTO STRICT sold FROM orders WHERE id = number;
    INSERT INTO shipment (order_id, idempotency_key) VALUES (number, key);
    FOR place IN 1..cardinality(sold.items) LOOP
        UPDATE item
        SET stock = stock - sold.quantities[place], promised = promised - sold.quantities[place]
        WHERE id = sold.items[place] AND NOT has_unit_rows;
    END LOOP;
    RETURN sold;
END $$;
