-- Tells a group's log which life its store is: whoever means another is refused from here on. A log that is not there yet is told as well, or a join
-- that was on its way would make it one of the life before.
-- KEYS[1] hash of the group
-- ARGV: incarnation
-- Runs behind group-format.lua. A log also notes the loss: it takes a full copy to trust its cells again.
local head = redis.call('HMGET', KEYS[1], 'i', 'e')
local life, two = life_of(head[1])
if not head[2] then redis.call('HSET', KEYS[1], 'i', ARGV[1])
elseif life ~= ARGV[1] then redis.call('HSET', KEYS[1], 'i', (two and MARK or '') .. ARGV[1], 'u', '1', 'sc', '') end
return 'ok'
