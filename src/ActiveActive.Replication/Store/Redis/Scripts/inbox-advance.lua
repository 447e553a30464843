-- Moves the checkpoints of several partitions of another site's hub, forward only. A checkpoint of another life of the hub, or made under another incarnation of this
-- store, is replaced: its offsets and what it says is applied mean nothing any more. Nothing is written unless every partition is under the incarnation.
-- Events of an incarnation other than the one under which the other site last asked for state make a debt: it may have lost what they say, and have asked before they
-- were applied here, so it is to be told to ask again.
-- KEYS: per partition its hash and inbox hash
-- ARGV: incarnation, then per partition hub identity, offset, chains, number of incarnations of the events, and those
-- Answers {'ok', then per partition the offset kept}.
for k = 1, #KEYS, 2 do
  local incarnation = redis.call('HGET', KEYS[k], 'i')
  if not incarnation then return {'absent'} end
  if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
end
local answer = {'ok'}
local at = 2
for k = 2, #KEYS, 2 do
  local head = redis.call('HMGET', KEYS[k], 'i', 'hub', 'offset', 'peer', 'owed')
  local owed = tonumber(head[5] or '0')
  local last = at + 3 + tonumber(ARGV[at + 3])
  for i = at + 4, last do
    if head[4] and ARGV[i] ~= head[4] then
      owed = owed + 1
      break
    end
  end
  local debt = string.format('%.0f', owed)
  local kept = head[3]
  if head[1] ~= ARGV[1] or head[2] ~= ARGV[at] or tonumber(ARGV[at + 1]) >= tonumber(head[3] or '-1') then
    redis.call('HSET', KEYS[k], 'owed', debt, 'i', ARGV[1], 'hub', ARGV[at], 'offset', ARGV[at + 1], 'chains', ARGV[at + 2])
    kept = ARGV[at + 1]
  else
    redis.call('HSET', KEYS[k], 'owed', debt)
  end
  answer[#answer + 1] = kept
  at = last + 1
end
return answer
