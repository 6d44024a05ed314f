-- A hot item with a row for each free unit, so that its buyers do not wait for one lock.
--
-- A promise deletes rows, and a parcel changes nothing. The item's own row has `has_unit_rows`, and
-- its `stock` counts the further free units, which have no rows yet.

CREATE TABLE unit (item bigint NOT NULL, place float8 NOT NULL DEFAULT random());
CREATE INDEX ON unit (item, place);

-- Takes free units, or gives them back if `wanted` is negative. Returns false if the item is
-- unknown, or if a promise lacks units.
--
-- The search begins at a random place. From the first row, it would have to pass all rows that
-- other buyers have locked, and those that they have deleted since the last vacuum.
CREATE FUNCTION take_units(hot bigint, wanted bigint, is_promise boolean) RETURNS boolean
LANGUAGE plpgsql AS $$
DECLARE
    start float8 := random();
    taken bigint;
BEGIN
    WHILE wanted > 0 LOOP
        DELETE FROM unit WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM unit WHERE item = hot AND place >= start ORDER BY place
            LIMIT wanted FOR UPDATE SKIP LOCKED));
        GET DIAGNOSTICS taken = ROW_COUNT;
        wanted := wanted - taken;
        EXIT WHEN start = 0;
        start := 0;
    END LOOP;
    IF wanted = 0 THEN
        RETURN true;
    END IF;
    UPDATE item SET stock = stock - wanted
    WHERE id = hot AND (NOT is_promise OR wanted < 0 OR wanted <= stock);
    RETURN FOUND;
END $$;

-- Moves free units from the item's own row to new rows, until there are `wanted` rows.
CREATE PROCEDURE refill(hot bigint, wanted bigint) LANGUAGE sql
BEGIN ATOMIC
    WITH added AS (
        INSERT INTO unit (item)
        SELECT hot FROM generate_series(1, wanted - (SELECT count(*) FROM unit WHERE item = hot))
        RETURNING item)
    UPDATE item SET has_unit_rows = true, stock = stock - (SELECT count(*) FROM added)
    WHERE id = hot;
END;
