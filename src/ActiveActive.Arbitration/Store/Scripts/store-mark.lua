-- The store's own word for which life it is, and a small durable write that proves it takes any.
-- KEYS[1] hash of the store
-- ARGV: 'read'; or 'probe', silo; or 'probes', silo, which only reads its count; or 'mark', incarnation
-- Answers the life; to a probe also how many the silo has made. That rises with each: one that is told no more than it was told before writes to a store that lost something.
if ARGV[1] == 'probe' then
  local count = redis.call('HINCRBY', KEYS[1], 'p:' .. ARGV[2], 1)
  return {redis.call('HGET', KEYS[1], 'i') or '', count}
end
if ARGV[1] == 'probes' then return tonumber(redis.call('HGET', KEYS[1], 'p:' .. ARGV[2]) or '0') or 0 end
if ARGV[1] == 'mark' then redis.call('HSET', KEYS[1], 'i', ARGV[2]) end
return redis.call('HGET', KEYS[1], 'i') or ''
