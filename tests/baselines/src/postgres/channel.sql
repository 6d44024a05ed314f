-- Channel orders in PostgreSQL. Each call is one function, and is safe to repeat.
--
-- A reference has one row for its hold and its last report, and so one index entry. Lines are
-- arrays in that row. Free space in the pages lets updates leave the indexes alone.
--
-- The caller sorts the lines by descending SKU. So no two carts deadlock, and the hot item, which
-- has the lowest SKU, is locked last.

CREATE TABLE item (
    id bigint PRIMARY KEY, sku text NOT NULL UNIQUE, title text NOT NULL, topic text NOT NULL,
    price_cents bigint NOT NULL,
    -- The units on hand, and those of them that are held or sold.
    stock bigint NOT NULL, promised bigint NOT NULL DEFAULT 0,
    -- See unit_rows.sql.
    has_unit_rows boolean NOT NULL DEFAULT false
) WITH (fillfactor = 70);

CREATE TABLE channel_order (
    reference text PRIMARY KEY, created_at timestamptz NOT NULL DEFAULT now(),
    held_skus text[], held int[], expires_at timestamptz,
    -- 0 until the first report.
    revision bigint NOT NULL DEFAULT 0,
    skus text[], quantities int[], shipped int[], restocked int[]
) WITH (fillfactor = 70);

-- The number that belongs to a SKU, or 0. The planner inlines it.
CREATE FUNCTION units_of(code text, codes text[], units int[]) RETURNS int
LANGUAGE sql IMMUTABLE RETURN coalesce(units[array_position(codes, code)], 0);

-- The SKUs of a call, and then the stored ones that it leaves out.
CREATE FUNCTION with_missing(codes text[], stored text[]) RETURNS text[]
LANGUAGE sql IMMUTABLE RETURN codes || ARRAY(SELECT unnest(stored) EXCEPT SELECT unnest(codes));

-- The number of the item with this SKU, if it has unit rows.
CREATE FUNCTION hot_item(code text) RETURNS bigint
LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT id FROM item WHERE sku = code AND has_unit_rows);
END $$;

-- Holds the units that the order lacks, or fails as a whole.
CREATE FUNCTION hold(name text, codes text[], units int[]) RETURNS channel_order
LANGUAGE plpgsql AS $$
DECLARE
    was channel_order;
    result channel_order;
    touched text[] := codes;
    code text;
    more int;
BEGIN
    INSERT INTO channel_order (reference, held_skus, held, expires_at)
    VALUES (name, codes, units, now() + interval '15 minutes')
    ON CONFLICT DO NOTHING RETURNING * INTO result;
    IF NOT FOUND THEN
        SELECT * INTO STRICT was FROM channel_order WHERE reference = name FOR NO KEY UPDATE;
        FOR at IN 1..cardinality(codes) LOOP
            units[at] := greatest(units[at] - units_of(codes[at], was.skus, was.quantities), 0);
        END LOOP;
        UPDATE channel_order
        SET held_skus = codes, held = units, expires_at = now() + interval '15 minutes'
        WHERE reference = name RETURNING * INTO result;
        touched := with_missing(codes, was.held_skus);
    END IF;
    FOREACH code IN ARRAY touched LOOP
        more := units_of(code, codes, units) - units_of(code, was.held_skus, was.held);
        CONTINUE WHEN more = 0;
        UPDATE item SET promised = promised + more
        WHERE sku = code AND NOT has_unit_rows AND (more < 0 OR promised + more <= stock);
        CONTINUE WHEN FOUND;
        IF NOT take_units(hot_item(code), more, true) THEN
            RAISE '% is unknown or out of stock', code;
        END IF;
    END LOOP;
    RETURN result;
END $$;

-- Books the difference from the last report. Held units that are paid lock no item.
CREATE FUNCTION report(name text, number bigint, codes text[], units int[], sent int[], back int[])
RETURNS channel_order
LANGUAGE plpgsql AS $$
DECLARE
    was channel_order;
    touched text[] := codes;
    still_held int[];
    code text;
    added int;
    taken int;
    gone int;
    returned int;
BEGIN
    LOOP
        SELECT * INTO was FROM channel_order WHERE reference = name FOR NO KEY UPDATE;
        EXIT WHEN FOUND;
        INSERT INTO channel_order (reference) VALUES (name) ON CONFLICT DO NOTHING;
    END LOOP;
    IF number <= was.revision THEN
        IF number = was.revision
            AND (codes, units, sent, back) <> (was.skus, was.quantities, was.shipped, was.restocked)
        THEN
            RAISE 'revision % had other units', number;
        END IF;
        RETURN was;
    END IF;
    IF NOT was.skus <@ codes THEN
        touched := with_missing(codes, was.skus);
    END IF;
    still_held := was.held;
    FOREACH code IN ARRAY touched LOOP
        added := units_of(code, codes, units) - units_of(code, was.skus, was.quantities);
        gone := units_of(code, codes, sent) - units_of(code, was.skus, was.shipped);
        returned := units_of(code, codes, back) - units_of(code, was.skus, was.restocked);
        taken := least(added, units_of(code, was.held_skus, was.held));
        IF taken > 0 THEN
            still_held[array_position(was.held_skus, code)] :=
                units_of(code, was.held_skus, was.held) - taken;
            added := added - taken;
        END IF;
        CONTINUE WHEN added = gone AND gone = returned;
        UPDATE item SET stock = stock - gone + returned, promised = promised + added - gone
        WHERE sku = code AND NOT has_unit_rows;
        CONTINUE WHEN FOUND OR added = returned;
        PERFORM take_units(hot_item(code), added - returned, false);
    END LOOP;
    IF 0 = ALL (still_held) THEN
        still_held := NULL;
        was.held_skus := NULL;
    END IF;
    UPDATE channel_order
    SET revision = number, skus = codes, quantities = units, shipped = sent, restocked = back,
        held_skus = was.held_skus, held = still_held
    WHERE reference = name RETURNING * INTO was;
    RETURN was;
END $$;
