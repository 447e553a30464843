-- Removes fields from a grain's ring of operations, unless one of them was written since it was read. The version stays: nobody finds an expired operation anyway.
-- KEYS: grain's hash
-- ARGV: name of each field, and the value it was read with
-- Answers {'ok'} or {'changed'}.
local gone = {}
for i = 1, #ARGV, 2 do
  if redis.call('HGET', KEYS[1], ARGV[i]) ~= ARGV[i + 1] then return {'changed'} end
  gone[#gone + 1] = ARGV[i]
end
redis.call('HDEL', KEYS[1], unpack(gone))
return {'ok'}
