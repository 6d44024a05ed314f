#!lua name=channel
-- Channel orders in Valkey. Each call is one function, and is safe to repeat.
--
-- An item is a hash. Its field `stock` has the units on hand, and `available` has those of them
-- that are neither held nor sold, so a hold and a parcel each change one field. A reference has
-- one MessagePack string for its hold and its last report, with a map by item for each.
--
-- The keys of a call are the order and then the item of each line. Valkey does not undo the writes
-- of a failed function, so all checks come before the first write.

local HOLD_SECONDS = 15 * 60
-- The positions in a stored line, and its number of arguments.
local UNITS, SHIPPED, RESTOCKED, LINE_FIELDS = 1, 2, 3, 3
local NO_LINE = { 0, 0, 0 }

local function now()
    return tonumber(server.call('TIME')[1])
end

-- The order, and its stored form unless it is new. The revision is 0 until the first report.
local function find(key)
    local stored = server.call('GET', key)
    if stored then
        return cmsgpack.unpack(stored), stored
    end
    return { created_at = now(), revision = 0, held = {}, lines = {} }
end

local function save(key, order)
    local stored = cmsgpack.pack(order)
    server.call('SET', key, stored)
    return stored
end

local function add(item, field, units)
    if units ~= 0 then
        server.call('HINCRBY', item, field, units)
    end
end

-- Holds the units that the order lacks, or fails as a whole. The arguments are the units.
local function hold(keys, args)
    local order, stored = find(keys[1])
    local was, held = order.held, {}
    for at = 2, #keys do
        local item = keys[at]
        held[item] = math.max(tonumber(args[at - 1]) - (order.lines[item] or NO_LINE)[UNITS], 0)
        local more = held[item] - (was[item] or 0)
        if more > 0 and more > (tonumber(server.call('HGET', item, 'available')) or 0) then
            return server.error_reply('REFUSED ' .. item .. ' is unknown or out of stock')
        end
    end
    for item, units in pairs(held) do
        add(item, 'available', (was[item] or 0) - units)
    end
    for item, units in pairs(was) do
        if not held[item] then
            add(item, 'available', units)
        end
    end
    order.held = held
    order.expires_at = (stored and now() or order.created_at) + HOLD_SECONDS
    return save(keys[1], order)
end

-- Whether each of these lines is among the others.
local function is_subset(lines, others)
    for item, line in pairs(lines) do
        for field = 1, LINE_FIELDS do
            if line[field] ~= (others[item] or NO_LINE)[field] then
                return false
            end
        end
    end
    return true
end

-- Books the difference between two states of a line. Held units that are paid change no item.
local function book(held, item, was, line)
    local added = line[UNITS] - was[UNITS]
    local returned = line[RESTOCKED] - was[RESTOCKED]
    local taken = math.min(added, held[item] or 0)
    if taken > 0 then
        held[item] = held[item] > taken and held[item] - taken or nil
        added = added - taken
    end
    add(item, 'available', returned - added)
    add(item, 'stock', returned - (line[SHIPPED] - was[SHIPPED]))
end

-- Books the difference from the last report. The arguments are the revision, and then the ordered,
-- shipped and restocked units of each line.
local function report(keys, args)
    local order, stored = find(keys[1])
    local revision, lines = tonumber(args[1]), {}
    for at = 2, #keys do
        local before = 1 + (at - 2) * LINE_FIELDS
        lines[keys[at]] = {
            tonumber(args[before + UNITS]),
            tonumber(args[before + SHIPPED]),
            tonumber(args[before + RESTOCKED]),
        }
    end
    if revision <= order.revision then
        if revision == order.revision
            and not (is_subset(lines, order.lines) and is_subset(order.lines, lines))
        then
            return server.error_reply('REFUSED revision ' .. revision .. ' had other units')
        end
        return stored
    end
    for item, line in pairs(lines) do
        book(order.held, item, order.lines[item] or NO_LINE, line)
    end
    for item, was in pairs(order.lines) do
        if not lines[item] then
            book(order.held, item, was, NO_LINE)
        end
    end
    order.revision, order.lines = revision, lines
    return save(keys[1], order)
end

server.register_function('hold', hold)
server.register_function('report', report)
