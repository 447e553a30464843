-- Removes the operations of one page from a partition's archive, and then the page. One that was applied again after it had expired is on a later page too, and stays.
-- KEYS: archive, its pages
-- ARGV: time before which operations have expired, the page, then the name of each operation
local gone, before = {}, tonumber(ARGV[1])
if #ARGV > 2 then
  local values = redis.call('HMGET', KEYS[1], unpack(ARGV, 3, #ARGV))
  for i = 3, #ARGV do
    local value = values[i - 2]
    if value and tonumber(string.match(value, '^%d+') or '0') < before then gone[#gone + 1] = ARGV[i] end
  end
end
if #gone > 0 then redis.call('HDEL', KEYS[1], unpack(gone)) end
redis.call('ZREM', KEYS[2], ARGV[2])
return {'ok'}
