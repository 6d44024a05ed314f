-- The sums over all orders and items: the orders, and the shipped, promised and committed units.
-- The argument is the stock with which each item began.

local orders, shipped, promised, committed = 0, 0, 0, 0
for _, key in ipairs(server.call('KEYS', 'item:*')) do
    local stock, available = unpack(server.call('HMGET', key, 'stock', 'available'))
    shipped = shipped + (ARGV[1] - stock)
    promised = promised + (stock - available)
end
for _, key in ipairs(server.call('KEYS', 'order:*')) do
    local order = cmsgpack.unpack(server.call('GET', key))
    if order.revision > 0 then
        orders = orders + 1
    end
    for _, line in pairs(order.lines) do
        local units, sent = unpack(line)
        committed = committed + units - sent
    end
end
return { orders, shipped, promised, committed }
