-- The store's own word for which life it is, and a small durable write that proves it takes any.
-- KEYS[1] hash of the store
-- ARGV: 'read'; or 'probe', silo; or 'probes', silo, which only reads its count; or 'mark', incarnation; or 'forget', the silos to keep
-- Answers the life; to a probe also how many the silo has made. That rises with each: one that is told no more than it was told before writes to a store that lost something.
-- A silo without a count has 'f', the highest count that was forgotten, so forgetting never lowers one.
-- Earlier releases do not know 'f' and would see a loss. So a count is forgotten only while it equals its copy 'c:silo', which they do not raise.
local function count_of(silo)
  return redis.call('HGET', KEYS[1], 'p:' .. silo) or redis.call('HGET', KEYS[1], 'f') or '0'
end
if ARGV[1] == 'probe' then
  local field = 'p:' .. ARGV[2]
  redis.call('HSETNX', KEYS[1], field, count_of(ARGV[2]))
  local count = redis.call('HINCRBY', KEYS[1], field, 1)
  redis.call('HSET', KEYS[1], 'c:' .. ARGV[2], count_of(ARGV[2]))
  return {redis.call('HGET', KEYS[1], 'i') or '', count}
end
if ARGV[1] == 'probes' then return tonumber(count_of(ARGV[2])) or 0 end
if ARGV[1] == 'forget' then
  local kept, fields = {}, redis.call('HGETALL', KEYS[1])
  for i = 2, #ARGV do kept['c:' .. ARGV[i]] = true end
  for i = 1, #fields, 2 do
    local silo, count = string.sub(fields[i], 3), fields[i + 1]
    if string.sub(fields[i], 1, 2) == 'c:' and not kept[fields[i]] and count_of(silo) == count then
      if tonumber(count) > tonumber(redis.call('HGET', KEYS[1], 'f') or '0') then redis.call('HSET', KEYS[1], 'f', count) end
      redis.call('HDEL', KEYS[1], 'p:' .. silo, fields[i])
    end
  end
end
if ARGV[1] == 'mark' then redis.call('HSET', KEYS[1], 'i', ARGV[2]) end
return redis.call('HGET', KEYS[1], 'i') or ''
