-- Reads some fields of several inbox hashes. Reads only.
-- KEYS: the hashes; ARGV: the fields
-- Answers per hash the fields in their order, nothing for one that is not there.
local unpack = table.unpack or unpack
local answer = {}
for k = 1, #KEYS do
  local fields = redis.call('HMGET', KEYS[k], unpack(ARGV))
  for i = 1, #ARGV do answer[#answer + 1] = fields[i] or false end
end
return answer
