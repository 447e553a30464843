-- Deletes some of the oldest parts of the log of a partition's retired lives, all of which were appended again. A server that dies in between leaves gaps, which readers skip.
-- KEYS: partition hash; ARGV: incarnation, last part to delete, the lives in one value as they were appended again ('' for none)
-- Answers {'ok', '1' when parts are left to delete}.
local head = redis.call('HMGET', KEYS[1], 'i', 'rf')
if not head[1] then return {'absent'} end
if head[1] ~= ARGV[1] then return {'incarnation', head[1]} end
local trimmed, last = tonumber(head[2] or '0'), tonumber(ARGV[2])
local upto = math.max(trimmed, math.min(last, trimmed + 256))
local parts = {}
for place = trimmed + 1, upto do parts[#parts + 1] = string.format('r:%.0f', place) end
if #parts > 0 then redis.call('HDEL', KEYS[1], unpack(parts)) end
redis.call('HSET', KEYS[1], 'rf', string.format('%.0f', upto))
if upto < last then return {'ok', '1'} end
redis.call('HSET', KEYS[1], 'rw', '0')
-- A silo that does not write the log yet may have added to the value meanwhile.
if ARGV[3] ~= '' and redis.call('HGET', KEYS[1], 'rl') == ARGV[3] then redis.call('HSET', KEYS[1], 'rl', string.char(2)) end
return {'ok', '0'}
