-- Appends to the logs of several groups, each as group-log.lua would, where nothing about it is unusual: the holder that the log knows goes on behind the last entry. Any other is
-- left alone, and then that script is asked. Each log is written by one HSET: a death in mid-script leaves none half written.
-- KEYS: the hash of each group
-- ARGV: per group the number of entries, store incarnation meant, epoch, nonce, after, committed, trimmable, then per entry its operation and body
-- Answers per group what is committed there now, or -1 when it was left alone; then, for each append without entries that was made, the epoch of the log's last entry.
local answer, epochs, at = {}, {}, 1
for g = 1, #KEYS do
  local key, count, epoch, after = KEYS[g], tonumber(ARGV[at]), ARGV[at + 2], ARGV[at + 4]
  local committed, trimmable, stamp, place = tonumber(ARGV[at + 5]), tonumber(ARGV[at + 6]), epoch .. ':', tonumber(after)
  local log = redis.call('HMGET', key, 'i', 'e', 'n', 'l', 'r', 'c', 't', 'b', 'be')
  answer[g] = -1
  if log[1] == 'format 2 ' .. ARGV[at + 1] then log[1] = ARGV[at + 1] end -- see group-format.lua
  local last_epoch = count == 0 and (after == log[8] and log[9] or string.match(redis.call('HGET', key, 'x' .. after) or '', '^%d+'))
  -- Behind what is committed an entry of an earlier holder may stand, where this one has sent another that is still to come.
  if log[1] == ARGV[at + 1] and log[2] == epoch and log[3] == ARGV[at + 3] and log[4] == after and log[5] == '0' and (count > 0 or last_epoch)
      and (place <= math.max(committed, tonumber(log[8])) or string.sub(redis.call('HGET', key, 'x' .. after) or '', 1, #stamp) == stamp) then
    local fields = {'l', ''}
    for k = at + 7, at + 6 + count do
      place = place + 1
      fields[#fields + 1] = 'x' .. string.format('%.0f', place)
      fields[#fields + 1] = stamp .. ARGV[k]
    end
    fields[2] = string.format('%.0f', place)
    committed = math.max(tonumber(log[6]), math.min(committed, place))
    trimmable = math.min(trimmable, committed)
    if committed > tonumber(log[6]) then
      fields[#fields + 1] = 'c'
      fields[#fields + 1] = string.format('%.0f', committed)
    end
    if trimmable > tonumber(log[7]) then
      fields[#fields + 1] = 't'
      fields[#fields + 1] = string.format('%.0f', trimmable)
    end
    if count == 0 then epochs[#epochs + 1] = tonumber(last_epoch) end
    if #fields > 2 then redis.call('HSET', key, (table.unpack or unpack)(fields)) end
    answer[g] = committed
  end
  at = at + 7 + count
end
for _, epoch in ipairs(epochs) do answer[#answer + 1] = epoch end
return answer
