-- Counts what some partitions hold. Reads only.
-- KEYS: per partition its hash, grains, dirty grains, tombstones and parked events
-- Answers per partition: grains; dirty grains and since when the oldest waits; tombstones and since when the oldest is the same; parked events;
-- incarnation, ship number confirmed, intervals of retired lives, and the version of retired lives that grains are still to be told of.
local answer = {}
local function add(value) answer[#answer + 1] = value or false end
local function count(set)
  local members = redis.call('ZCARD', set)
  add(members)
  add(members > 0 and redis.call('ZRANGE', set, 0, 0, 'WITHSCORES')[2])
end
for k = 1, #KEYS, 5 do
  add(redis.call('ZCARD', KEYS[k + 1]))
  count(KEYS[k + 2])
  count(KEYS[k + 3])
  add(redis.call('HLEN', KEYS[k + 4]))
  local head = redis.call('HMGET', KEYS[k], 'i', 'k', 'ri', 'ru')
  for i = 1, 4 do add(head[i]) end
end
return answer
