-- Reads what several grains say of their version. Reads only.
-- KEYS: their hashes
-- Answers per grain its field 'v'; nothing where there is none, or where it cannot be read, which must not keep the others from being.
local answer = {}
for k = 1, #KEYS do
  local version = redis.pcall('HGET', KEYS[k], 'v')
  answer[k] = type(version) == 'string' and version
end
return answer
