-- Reads the logs of several groups at one moment. Reads only.
-- KEYS: hashes of the groups, see group-log.lua
-- ARGV: per group the place behind which its entries are wanted; last about how many bytes of them at most
-- Answers per group: incarnation (nothing: it has no log), epoch, generation of the cells, whether it receives or merges a copy, base, committed, last, number of entries that follow,
-- and those.
local answer, left = {}, tonumber(ARGV[#ARGV])
for k = 1, #KEYS do
  local head = redis.call('HMGET', KEYS[k], 'i', 'e', 'sg', 'r', 'b', 'c', 'l', 'mg')
  if string.sub(head[1] or '', 1, 9) == 'format 2 ' and (head[8] or '') ~= '' then head[4] = '1' end -- see group-format.lua
  for f = 1, 7 do answer[#answer + 1] = head[f] or '' end
  if not head[2] then answer[#answer - 6] = '' end
  local count = #answer + 1
  answer[count] = 0
  local from, last = math.max(tonumber(ARGV[k]), tonumber(head[5] or '0')) + 1, tonumber(head[7] or '0')
  -- One by one: an entry may have megabytes.
  while from <= last and left > 0 do
    local name = 'x' .. string.format('%.0f', from)
    local entry = redis.call('HGET', KEYS[k], name)
    if not entry then return redis.error_reply('ERR the log of ' .. KEYS[k] .. ' lacks ' .. name) end
    answer[#answer + 1] = entry
    answer[count] = answer[count] + 1
    from, left = from + 1, left - string.len(entry)
  end
end
return answer
