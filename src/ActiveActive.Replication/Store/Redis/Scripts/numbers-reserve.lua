-- Reserves a block of numbers of a partition: for grain lives, or for what is shipped. A block whose reservation was not answered is lost, never given out twice.
-- Runs behind write-counts.lua, which adds to the keys, the arguments and the answer.
-- KEYS[1] partition hash; ARGV: incarnation, field of the counter, how many. Answers {'ok', first, last, ship number confirmed}.
local head = redis.call('HMGET', KEYS[1], 'i', ARGV[2], 'k')
if not head[1] then return {'absent'} end
if head[1] ~= ARGV[1] then return {'incarnation', head[1]} end
if is_behind() then return {'behind'} end
local first = tonumber(head[2] or '0') + 1
local last = first + tonumber(ARGV[3]) - 1
if last >= first then redis.call('HSET', KEYS[1], ARGV[2], string.format('%.0f', last)) end
return counted({'ok', string.format('%.0f', first), string.format('%.0f', last), head[3] or '0'})
