-- One CellRequest to the cells of a group. Runs behind group-format.lua. Each step may be repeated, so a death in mid-script leaves nothing wrong.
-- KEYS[1] hash of the group, KEYS[2] generations, KEYS[3]… the current generation's seven keys, KEYS[10]… those of the copy; then for each name given its cell: for 'receive' in the
-- copy, else in the current generation; then, while a copy is merged, the same cells in that
-- ARGV: request, store incarnation meant, epoch, nonce, '1' if the log is to be made where there is none, current generation, name of the copy, number of names, the names; then:
--   tidy    expired up to, graves up to, most graves
--   begin   '1' if full, since, term
--   receive cursor, reach, term; per cell its place, number of arguments, fields and values; then per batch its place, number of records, keys and records
-- Answers {'refused'}; {'cells', generation, copy being merged, names…} if it needs other keys; or {'ok', standing…}.
local key, request, epoch, count = KEYS[1], ARGV[1], tonumber(ARGV[3]), tonumber(ARGV[8])
local current, other, rest = set_at(3), set_at(10), 9 + count
local head = redis.call('HMGET', key, 'i', 'e', 'n', 'b', 'be', 'sg')
local life, two = life_of(head[1])
local base, generation = number(head[4]), head[6] or ''

if life ~= ARGV[2] and (head[1] or head[2]) then return {'refused'} end
if not head[2] and ARGV[5] ~= '1' then return {'refused'} end
if epoch < number(head[2]) or (head[2] and epoch == number(head[2]) and ARGV[4] ~= head[3]) then return {'refused'} end
local fields = two and {} or format_two(base, number(head[5]))
if not two then add(fields, 'i', MARK .. ARGV[2]) end
if not head[2] then
  generation = ARGV[2]
  add(fields, 'sg', generation)
  for _, name in ipairs({'c', 'b', 'be', 'tb', 'l', 't', 'r', 'g'}) do add(fields, name, '0') end
end
if not head[2] or epoch > number(head[2]) then
  add(fields, 'e', text(epoch)) add(fields, 'n', ARGV[4]) add(fields, 'j', '0') add(fields, 'rf', '0')
end
if #fields > 0 then redis.call('HSET', key, unpack(fields)) end

local state = redis.call('HMGET', key, 'ix', 'mg', 'hz', 'sc', 'sa', 'sx', 'sr')
local indexed, merging = state[1], state[2]
local known, copied = {}, {}
for k = 1, count do known[ARGV[8 + k]], copied[ARGV[8 + k]] = KEYS[16 + k], KEYS[16 + count + k] end

local function ask(names)
  local answer = {'cells', generation, merging}
  for _, name in ipairs(names) do answer[#answer + 1] = name end
  return answer
end
local function finish(more)
  local answer = standing(key, current, more)
  table.insert(answer, 1, 'ok')
  return answer
end
if generation ~= ARGV[6] or (request == 'tidy' and merging ~= ARGV[7]) then return ask({}) end

-- A later place replaces the cell; the same place adds to it, because a cell may come in parts.
local function put_cell(set, to, name, place, values)
  local stored, is_grave, has_patches = number(redis.call('HGET', to, 'p')), false, false
  if stored > place then return end
  local has_results = false
  for k = 1, #values, 2 do
    if values[k] == 's' then is_grave = values[k + 1] == '' end
    if values[k] == 'n' then has_patches = values[k + 1] ~= '0' end
    if string.sub(values[k], 1, 1) == 'o' then has_results = true end
  end
  redis.call('ZADD', set.index, 0, name)
  redis.call('ZADD', set.changes, text(place), name)
  if is_grave and not has_patches then redis.call('ZADD', set.graves, text(place), name) end
  if has_results then redis.call('ZADD', set.aging, 0, name) end
  if stored > 0 and stored < place then redis.call('DEL', to) end
  table.insert(values, 1, text(place))
  table.insert(values, 1, 'p')
  in_blocks('HSET', to, values)
end

-- An id that is used again after it has expired has a newer record, which a late part must not replace.
local function put_newer(set, place, keys, records)
  local stored, newer_keys, newer = values_of(set.records, keys), {}, {}
  for k, record in ipairs(records) do
    if record then
      newer_keys[#newer_keys + 1] = keys[k]
      newer[#newer_keys] = stored[k] and stamp_of(stored[k]) > stamp_of(record) and stored[k] or record
    end
  end
  put_batch(set, place, newer_keys, newer)
end

local function merge()
  local names, bytes = redis.call('ZRANGE', other.changes, 0, 127), 0
  if names[1] and not copied[names[1]] then return ask(names) end
  redis.call('ZADD', KEYS[2], 0, generation)
  for _, name in ipairs(names) do
    if not copied[name] or bytes > 1048576 then return finish(true) end
    local values = redis.call('HGETALL', copied[name])
    for _, value in ipairs(values) do bytes = bytes + #value end
    if #values > 0 then put_cell(current, known[name], name, number(redis.call('HGET', copied[name], 'p')), values) end
    redis.call('ZREM', other.changes, name)
    redis.call('DEL', copied[name])
    redis.call('ZREM', other.index, name)
  end
  local places, moved = redis.call('ZRANGE', other.batches, 0, 127), 0
  for _, place in ipairs(places) do
    if moved > 2000 or bytes > 1048576 then return finish(true) end
    local keys = keys_of(other, place)
    local records = values_of(other.records, keys)
    for _, record in ipairs(records) do bytes = bytes + #(record or '') end
    put_newer(current, place, keys, records)
    redis.call('ZREM', other.batches, place)
    moved = moved + #keys
  end
  if #names == 128 or #places == 128 then return finish(true) end
  redis.call('HSET', key, 'mg', '')
  return finish(true)
end

-- Cells of format 1 are listed by name only.
local function index()
  local names = redis.call('ZRANGEBYLEX', current.index, indexed == 'n' and '-' or '(' .. string.sub(indexed, 2), '+', 'LIMIT', 0, 256)
  if names[1] and not known[names[1]] then return ask(names) end
  local last = ''
  for _, name in ipairs(names) do
    if not known[name] then break end
    local place = redis.call('HGET', known[name], 'p')
    if place then redis.call('ZADD', current.changes, place, name) end
    if place and redis.call('HSTRLEN', known[name], 's') == 0 then redis.call('ZADD', current.graves, place, name) end
    if redis.call('HLEN', known[name]) > 2 then redis.call('ZADD', current.aging, 'NX', 0, name) end
    last = 'n' .. name
  end
  redis.call('HSET', key, 'ix', #names < 256 and last == 'n' .. (names[#names] or '') and '' or last)
  return finish(true)
end

local function expire_records(upto)
  local places, dropped = redis.call('ZRANGEBYSCORE', current.expiry, '-inf', text(upto), 'LIMIT', 0, 128), 0
  for _, place in ipairs(places) do
    if dropped > 4000 then return true end
    local keys, expired = keys_of(current, place), {}
    for k, record in ipairs(values_of(current.records, keys)) do
      if record and stamp_of(record) <= upto then expired[#expired + 1] = keys[k] end
    end
    expired[#expired + 1] = 'b' .. place
    in_blocks('HDEL', current.records, expired)
    redis.call('ZREM', current.batches, place)
    redis.call('ZREM', current.expiry, place)
    dropped = dropped + #keys
  end
  return #places == 128
end

local function is_deleted(cell) return redis.call('HSTRLEN', cell, 's') == 0 and number(redis.call('HGET', cell, 'n')) == 0 end

-- Of a cell's fields and values: the results that have expired, and the time of the oldest other one.
local function expired_among(values, upto)
  local expired, oldest = {}, nil
  for k = 1, #values, 2 do
    if string.sub(values[k], 1, 1) == 'o' then
      local stamp = stamp_of(values[k + 1])
      if stamp <= upto then expired[#expired + 1] = values[k] else oldest = math.min(oldest or stamp, stamp) end
    end
  end
  return expired, oldest
end

-- A cell of format 1 may have 100,000 results. It is read a page at a time, and its field c says where to go on.
local function expire_page(name, upto)
  local page = redis.call('HSCAN', known[name], redis.call('HGET', known[name], 'c') or '0', 'COUNT', 2000)
  local expired = expired_among(page[2], upto)
  in_blocks('HDEL', known[name], expired)
  -- Where a server counts fields, others have moved up into the place of those deleted.
  if #expired > 0 then return finish(true) end
  redis.call('HSET', known[name], 'c', page[1])
  if page[1] == '0' then redis.call('ZADD', current.aging, text(upto + 3600000), name) end
  return finish(true)
end

local function expire_in_cells(names, upto)
  if not known[names[1]] then return ask(names) end
  local seen = 0
  for _, name in ipairs(names) do
    if not known[name] or seen > 8000 then break end
    if redis.call('HLEN', known[name]) - number(redis.call('HGET', known[name], 'n')) > 4000 then return expire_page(name, upto) end
    local values = redis.call('HGETALL', known[name])
    local expired, oldest = expired_among(values, upto)
    for _, value in ipairs(values) do seen = seen + 1 + #value / 256 end
    in_blocks('HDEL', known[name], expired)
    if oldest then
      -- A cell with many results is read whole, so not for each of them.
      redis.call('ZADD', current.aging, text(#values > 200 and math.max(oldest, upto + 3600000) or oldest), name)
    else
      if #values > 0 and is_deleted(known[name]) then redis.call('ZADD', current.graves, redis.call('HGET', known[name], 'p') or '0', name) end
      redis.call('ZREM', current.aging, name)
    end
  end
  return finish(true)
end

-- A grave that was written again, or still has results, only leaves the list.
local function forget_graves(names)
  if not known[names[1]] then return ask(names) end
  for _, name in ipairs(names) do
    if not known[name] then break end
    local place = number(redis.call('ZSCORE', current.graves, name))
    if number(redis.call('HGET', known[name], 'p') or text(place)) == place and is_deleted(known[name]) and not redis.call('ZSCORE', current.aging, name) then
      if place > number(state[3]) then
        state[3] = text(place)
        redis.call('HSET', key, 'hz', state[3])
      end
      redis.call('DEL', known[name])
      redis.call('ZREM', current.changes, name)
      redis.call('ZREM', current.index, name)
    end
    redis.call('ZREM', current.graves, name)
  end
  return finish(true)
end

if request == 'tidy' then
  if merging ~= '' then return merge() end
  if indexed ~= '' then return index() end
  local upto = tonumber(ARGV[rest])
  local more = expire_records(upto)
  local names = redis.call('ZRANGEBYSCORE', current.aging, '-inf', text(upto), 'LIMIT', 0, 64)
  if #names > 0 then return expire_in_cells(names, upto) end
  names = redis.call('ZRANGEBYSCORE', current.graves, '-inf', text(math.min(tonumber(ARGV[rest + 1]), base)), 'LIMIT', 0, 256)
  local excess = redis.call('ZCARD', current.graves) - tonumber(ARGV[rest + 2])
  if #names == 0 and excess > 0 then names = redis.call('ZRANGEBYSCORE', current.graves, '-inf', text(base), 'LIMIT', 0, math.min(excess, 256)) end
  if #names > 0 then return forget_graves(names) end
  return finish(more)
end

if request == 'begin' then
  local last_epoch, last_attempt = string.match(state[5] or '', '^(%d+)%.(%d+)$')
  if merging ~= '' or (number(last_epoch) == epoch and number(last_attempt) >= number(string.match(ARGV[7], '%d+$'))) then return {'refused'} end
  redis.call('ZADD', KEYS[2], 0, ARGV[7])
  redis.call('HSET', key, 'sc', ARGV[7], 'sa', ARGV[7], 'sk', ARGV[rest], 'ss', ARGV[rest + 1], 'sx', ARGV[rest] == '1' and '0' or ARGV[rest + 1], 'sr', ARGV[rest + 1], 'st', ARGV[rest + 2])
  return finish(false)
end

if request == 'receive' then
  if state[4] ~= ARGV[7] then return {'refused'} end
  if number(ARGV[rest + 1]) > number(state[7]) then redis.call('HSET', key, 'sr', ARGV[rest + 1], 'st', ARGV[rest + 2]) end
  local at = rest + 3
  for k = 1, count do
    local values = {}
    for v = 1, tonumber(ARGV[at + 1]) do values[v] = ARGV[at + 1 + v] end
    local length = #values
    put_cell(other, KEYS[16 + k], ARGV[8 + k], number(ARGV[at]), values)
    at = at + 2 + length
  end
  while at <= #ARGV do
    local keys, records = {}, {}
    for r = 1, tonumber(ARGV[at + 1]) do keys[r], records[r] = ARGV[at + 2 * r], ARGV[at + 2 * r + 1] end
    put_newer(other, ARGV[at], keys, records)
    at = at + 2 + 2 * #keys
  end
  if number(ARGV[rest]) > number(state[6]) then redis.call('HSET', key, 'sx', ARGV[rest]) end
  return finish(false)
end

return redis.error_reply('ERR no such request: ' .. request)
