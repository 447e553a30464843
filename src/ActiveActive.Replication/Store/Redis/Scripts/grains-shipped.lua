-- Records of several grains that everything up to a dot is in the hub. A pending delta goes when nothing was added meanwhile; otherwise it stays whole, because
-- a merged delta cannot be split here, and the grain's next write leaves out what was shipped; it waits since its oldest write that is not in the hub. A grain that began
-- another life meanwhile stays as it is: dots of two lives are not to be compared. Nothing is written unless every partition is under the incarnation.
-- KEYS: per partition its hash and dirty set, then one hash per grain of it
-- ARGV: incarnation, number of partitions, then per partition ship number confirmed, number of grains, then per grain life and dot.
-- Answers {'ok', then per grain 1 when it is clean, 0 when it is still dirty}.
local key, at = 1, 3
for s = 1, tonumber(ARGV[2]) do
  local incarnation = redis.call('HGET', KEYS[key], 'i')
  if not incarnation then return {'absent'} end
  if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
  local grains = tonumber(ARGV[at + 1])
  key, at = key + 2 + grains, at + 2 + 2 * grains
end
local answer = {'ok'}
key, at = 1, 3
for s = 1, tonumber(ARGV[2]) do
  local partition, dirty, number = KEYS[key], KEYS[key + 1], ARGV[at]
  local grains = tonumber(ARGV[at + 1])
  key, at = key + 2, at + 2
  for g = 1, grains do
    local grain = KEYS[key]
    local head = redis.call('HMGET', grain, 'p', 'h', 'l')
    local result = 0
    if head[3] == ARGV[at] then
      local shipped, text = tonumber(ARGV[at + 1]), ARGV[at + 1]
      if tonumber(head[2] or '0') > shipped then shipped, text = tonumber(head[2]), head[2] end
      local to, since = string.match(head[1] or '', '^(%d+) %d+ (%d+)')
      if tonumber(to or '0') <= shipped then
        redis.call('HSET', grain, 'h', text, 'p', '')
        redis.call('HDEL', grain, 'd')
        redis.call('ZREM', dirty, grain)
        result = 1
      else
        redis.call('HSET', grain, 'h', text)
        redis.call('ZADD', dirty, 'XX', since, grain)
      end
    elseif not head[3] then
      -- The index was marked for a write that never came.
      redis.call('ZREM', dirty, grain)
      result = 1
    end
    answer[#answer + 1] = result
    key, at = key + 1, at + 2
  end
  local confirmed = redis.call('HGET', partition, 'k')
  if tonumber(number) > tonumber(confirmed or '0') then redis.call('HSET', partition, 'k', number) end
end
return answer
