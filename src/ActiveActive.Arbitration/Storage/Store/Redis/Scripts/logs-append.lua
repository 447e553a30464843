-- Appends to the logs of several groups, each as group-log.lua would, where nothing about it is unusual: the holder that the log knows goes on behind the last entry. Any other is
-- left alone, and then that script is asked. Each log is written by one HSET: a death in mid-script leaves none half written.
-- KEYS: the hash of each group
-- ARGV: per group the number of its further arguments, store incarnation meant, epoch, nonce, after; then the fields and values to write: t, c and l, and each entry
-- Answers per group the epoch of the log's last entry, or -1 when it was left alone.
local unpack = table.unpack or unpack
local answer, at = {}, 1
for g = 1, #KEYS do
  local key, last, epoch, after = KEYS[g], at + tonumber(ARGV[at]), ARGV[at + 2], ARGV[at + 4]
  local log = redis.call('HMGET', key, 'i', 'e', 'n', 'l', 'r', 'c', 't', 'b', 'be')
  local committed, has_entries = tonumber(ARGV[at + 8]), last > at + 10
  answer[g] = -1
  -- For the mark of format 2, see group-format.lua.
  if (log[1] == ARGV[at + 1] or log[1] == 'format 2 ' .. ARGV[at + 1]) and log[2] == epoch and log[3] == ARGV[at + 3] and log[4] == after and log[5] == '0'
      and committed >= tonumber(log[6]) then
    -- Behind what is committed an entry of an earlier holder may stand, where this one has sent another that is still to come.
    local is_settled = tonumber(after) <= math.max(committed, tonumber(log[8]))
    local stamp = has_entries and is_settled and epoch or after == log[8] and log[9] or string.match(redis.call('HGET', key, 'x' .. after) or '', '^%d+')
    if stamp and (is_settled or stamp == epoch) then
      local trims = tonumber(ARGV[at + 6]) > tonumber(log[7])
      if has_entries or trims or ARGV[at + 8] ~= log[6] then redis.call('HSET', key, unpack(ARGV, trims and at + 5 or at + 7, last)) end
      answer[g] = tonumber(has_entries and epoch or stamp)
    end
  end
  at = last + 1
end
return answer
