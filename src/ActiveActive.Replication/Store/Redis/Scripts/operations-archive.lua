-- Copies operations of one grain to its partition's archive. They are durable in the grain's ring already, so a copy is never too early, and may be made twice.
-- The page that lists them is written first: it may name operations that are not there, and never misses one.
-- Runs behind write-counts.lua, which adds to the keys, the arguments and the answer.
-- KEYS: partition hash, archive, its pages
-- ARGV: incarnation, the page, then name and value of each operation
local incarnation = redis.call('HGET', KEYS[1], 'i')
if not incarnation then return {'absent'} end
if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
if is_behind() then return {'behind'} end
redis.call('ZADD', KEYS[3], '0', ARGV[2])
redis.call('HSET', KEYS[2], unpack(ARGV, 3, last_argument))
return counted({'ok'})
