-- Reads what format 2 keeps of a group, for the group's holder only. Changes nothing. Runs behind group-format.lua.
-- KEYS[1] hash of the group, KEYS[2] generations, KEYS[3]… the current generation's seven keys, KEYS[10]… the cell of each name given
-- ARGV: request, store incarnation meant, epoch, nonce, generation, number of names, the names; then for 'changes' and 'keys' the place behind which they are wanted, for 'records' their keys
-- Answers {'refused'}; {'cells', generation, '', names…} if it needs other keys; or 'ok' and, by request:
--   standing  the standing
--   records   each one's value, empty if there is none
--   keys      per batch its place, newest time and keys
--   changes   the standing, the place up to which it is complete, number of cells, per cell its name and fields; then per batch its place, and keys and records
local request, count = ARGV[1], tonumber(ARGV[6])
local set, rest = set_at(3), 7 + count
local head = redis.call('HMGET', KEYS[1], 'i', 'e', 'n', 'sg', 'b', 'mg', 'ix')
local life, two = life_of(head[1])
local generation, base = head[4] or '', number(head[5])
if life ~= ARGV[2] or head[2] ~= ARGV[3] or head[3] ~= ARGV[4] then return {'refused'} end
if generation ~= ARGV[5] then return {'cells', generation, ''} end
local answer = {'ok'}
local function append(values) for _, value in ipairs(values) do answer[#answer + 1] = value end end

if request == 'standing' then
  append(standing(KEYS[1], set, false))
  return answer
end
if two and head[6] ~= '' then return {'refused'} end

if request == 'records' then
  local keys = {}
  for k = rest, #ARGV do keys[#keys + 1] = ARGV[k] end
  for k, record in ipairs(values_of(set.records, keys)) do answer[k + 1] = record or '' end
  return answer
end

if request == 'keys' then
  local bytes = 0
  for _, place in ipairs(redis.call('ZRANGEBYSCORE', set.batches, '(' .. ARGV[rest], '+inf', 'LIMIT', 0, 256)) do
    if bytes > 131072 then break end
    local joined = redis.call('HGET', set.records, 'b' .. place) or ''
    append({place, text(number(redis.call('ZSCORE', set.expiry, place))), joined})
    bytes = bytes + #joined
  end
  return answer
end

if not two or head[7] ~= '' then return {'refused'} end
local after, known = number(ARGV[rest]), {}
for k = 1, count do known[ARGV[6 + k]] = KEYS[9 + k] end
local MOST, upto = 256, base
local cells = redis.call('ZRANGEBYSCORE', set.changes, '(' .. text(after), text(base), 'WITHSCORES', 'LIMIT', 0, MOST + 1)
local places = redis.call('ZRANGEBYSCORE', set.batches, '(' .. text(after), text(base), 'LIMIT', 0, MOST + 1)
if #cells > 2 * MOST then upto = number(cells[#cells]) - 1 end
if #places > MOST then upto = math.min(upto, number(places[#places]) - 1) end

-- The page ends before a cell that was changed since its name was asked for, or when it is large enough. It has all of a place or nothing.
local found, batches, c, b, bytes = {}, {}, 1, 1, 0
while true do
  local place = math.min(cells[c] and number(cells[c + 1]) or math.huge, places[b] and number(places[b]) or math.huge)
  if place > upto then break end
  local last, is_known = c, true
  while cells[last] and number(cells[last + 1]) == place do is_known, last = is_known and known[cells[last]], last + 2 end
  if not is_known and c == 1 then
    answer = {'cells', generation, ''}
    for k = 1, #cells, 2 do answer[#answer + 1] = cells[k] end
    return answer
  end
  if not is_known or bytes > 262144 then
    upto = place - 1
    break
  end
  for k = c, last - 2, 2 do
    local values = redis.call('HGETALL', known[cells[k]])
    for _, value in ipairs(values) do bytes = bytes + #value end
    if #values > 0 then add(found, cells[k], values) end
  end
  c = last
  if places[b] and number(places[b]) == place then
    local keys, kept = keys_of(set, places[b]), {}
    for k, record in ipairs(values_of(set.records, keys)) do
      if record then add(kept, keys[k], record) end
      bytes = bytes + 16 + #(record or '')
    end
    add(batches, places[b], kept)
    b = b + 1
  end
end
if upto >= base and #redis.call('ZRANGEBYSCORE', set.changes, '(' .. text(base), '+inf', 'LIMIT', 0, 1) > 0 then return {'refused'} end
append(standing(KEYS[1], set, false))
append({text(upto), text(#found / 2)})
append(found)
append(batches)
return answer
