-- Tells a group's log which life its store is: whoever means another is refused from here on. A log that is not there yet is told as well, or a join
-- that was on its way would make it one of the life before.
-- KEYS[1] hash of the group
-- ARGV: incarnation
-- Runs behind group-format.lua. In format 2 the log also notes the loss: it takes a full copy to trust its cells again.
local life, two = life_of(redis.call('HGET', KEYS[1], 'i'))
if not two then redis.call('HSET', KEYS[1], 'i', ARGV[1])
elseif life ~= ARGV[1] then redis.call('HSET', KEYS[1], 'i', MARK .. ARGV[1], 'u', '1', 'sc', '') end
return 'ok'
