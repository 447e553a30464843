-- Drops cells of a generation that is not current, being received or being merged, and at last its other keys. Runs behind group-format.lua.
-- KEYS[1] hash of the group, KEYS[2] generations, KEYS[3]… the generation's seven keys, KEYS[10]… cells
-- ARGV: generation, most names to answer, names of KEYS[10]…
-- Answers the names of the next cells to drop.
local head, set = redis.call('HMGET', KEYS[1], 'e', 'j', 'r', 'sg', 'i', 'sc', 'mg'), set_at(3)
local _, two = life_of(head[5])
if head[4] == ARGV[1] or (head[3] == '1' and (head[1] or '') .. '.' .. (head[2] or '') == ARGV[1]) then return {} end
if two and (head[6] == ARGV[1] or head[7] == ARGV[1]) then return {} end
for k = 10, #KEYS do
  redis.call('DEL', KEYS[k])
  redis.call('ZREM', set.index, ARGV[k - 7])
end
local names = redis.call('ZRANGE', set.index, 0, tonumber(ARGV[2]) - 1)
if #names > 0 then return names end
for k = 4, 9 do redis.call('UNLINK', KEYS[k]) end
redis.call('ZREM', KEYS[2], ARGV[1])
return names
