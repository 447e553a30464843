-- Settles what became of some tombstones of a partition that were to be collected and are there still.
-- KEYS: partition hash, tombstones, then one hash per grain that holds something again
-- ARGV: incarnation, number of these grains, the version each was seen at, then the time from which the others wait anew, and their keys. Answers {'ok'}.
local incarnation = redis.call('HGET', KEYS[1], 'i')
if not incarnation then return {'absent'} end
if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
local living = tonumber(ARGV[2])
for g = 1, living do
  -- One that was written to since may have been emptied again.
  if string.find(redis.call('HGET', KEYS[2 + g], 'v') or '', ARGV[2 + g] .. ' ', 1, true) == 1 then redis.call('ZREM', KEYS[2], KEYS[2 + g]) end
end
for g = living + 4, #ARGV do redis.call('ZADD', KEYS[2], 'XX', ARGV[living + 3], ARGV[g]) end
return {'ok'}
