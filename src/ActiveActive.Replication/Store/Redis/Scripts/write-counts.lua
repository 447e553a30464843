-- Goes in front of the scripts whose writes must not be lost unnoticed; see WriteCounts.
-- The last of KEYS: the hash of counts. The last six of ARGV: the caller's three fields there, and what the store last acknowledged for each. This write counts under the first.
local last_key, last_argument = #KEYS - 1, #ARGV - 6
local function is_behind()
  local counts = redis.call('HMGET', KEYS[last_key + 1], ARGV[last_argument + 1], ARGV[last_argument + 2], ARGV[last_argument + 3])
  for i = 1, 3 do
    if (tonumber(counts[i] or '0') or 0) < tonumber(ARGV[last_argument + 3 + i]) then return true end
  end
  return false
end
-- After all other writes: a store that has the count has them too. The count ends the answer.
local function counted(answer)
  answer[#answer + 1] = redis.call('HINCRBY', KEYS[last_key + 1], ARGV[last_argument + 1], 1)
  return answer
end
