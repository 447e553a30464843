-- What the scripts of a group share; it stands before them. The rules are those of StoredGroup, which is held against them.
-- A group in format 2 has MARK before the incarnation in its hash, so that scripts of earlier releases take it for another store's, and refuse it.
-- Further fields of that hash in format 2: ln lineage, lt its last term; hz horizon; ix 'n' and the last name indexed, empty when all are; u '1' if the store has lost data;
-- the copy being received: sc name, sk '1' if full, ss since, sx cursor, sr reach, st term there; sa name of the last one begun; mg the installed copy being merged.
-- A cell is a hash: p place, s state, n number of patches, d1, d2, … patches, o<operation> results, c how far those were looked through. A generation has seven more keys, see set_at.
local unpack = table.unpack or unpack
local MARK = 'format 2 '
local function number(v) return tonumber(v or '0') or 0 end
local function text(v) return string.format('%.0f', v) end

local function life_of(field)
  if field and string.sub(field, 1, #MARK) == MARK then return string.sub(field, #MARK + 1), true end
  return field or '', false
end

local function u16(s, p)
  local x, y = string.byte(s, p, p + 1)
  return x + y * 256
end
local function u32(s, p) return u16(s, p) + u16(s, p + 2) * 65536 end
local function stamp_of(record) return #record < 8 and 0 or u32(record, 1) + u32(record, 5) * 4294967296 end

-- A server bounds how many arguments a script may pass.
local function in_blocks(command, from, list)
  local at = 1
  while at <= #list do
    redis.call(command, from, unpack(list, at, math.min(#list, at + 499)))
    at = at + 500
  end
end

local function values_of(from, names)
  local found = {}
  for at = 1, #names, 500 do
    local last = math.min(#names, at + 499)
    local values = redis.call('HMGET', from, unpack(names, at, last))
    for k = at, last do found[k] = values[k - at + 1] or false end
  end
  return found
end

local function add(list, first, second)
  list[#list + 1] = first
  list[#list + 1] = second
end

-- Sorted sets of cells: index by name; changes by place; graves, the deleted ones, by place; aging, those with results, by when to look at them.
-- The hash of records also has b<place>, the keys of one batch. Sorted sets of the batches' places: batches by place, expiry by their newest time.
local function set_at(k)
  return {index = KEYS[k], changes = KEYS[k + 1], graves = KEYS[k + 2], aging = KEYS[k + 3], records = KEYS[k + 4], batches = KEYS[k + 5], expiry = KEYS[k + 6]}
end

local function keys_of(set, place)
  local joined, keys = redis.call('HGET', set.records, 'b' .. place) or '', {}
  for at = 1, #joined - 15, 16 do keys[#keys + 1] = string.sub(joined, at, at + 15) end
  return keys
end

-- The batch is listed before its records are written, so that none is ever left without one.
local function put_batch(set, place, keys, records)
  if #keys == 0 then return end
  local joined, newest, fields = table.concat(keys), 0, {}
  local known = redis.call('HGET', set.records, 'b' .. place)
  if known then newest = number(redis.call('ZSCORE', set.expiry, place)) end
  if known and known ~= joined then
    local is_new = {}
    for _, key in ipairs(keys) do is_new[key] = true end
    for _, key in ipairs(keys_of(set, place)) do if not is_new[key] then joined = joined .. key end end
  end
  add(fields, 'b' .. place, joined)
  for k, key in ipairs(keys) do
    newest = math.max(newest, stamp_of(records[k]))
    add(fields, key, records[k])
  end
  redis.call('ZADD', set.expiry, text(newest), place)
  redis.call('ZADD', set.batches, place, place)
  in_blocks('HSET', set.records, fields)
end

-- The fields with which a group enters format 2.
local function format_two(base, base_epoch)
  local term = base > 0 and '#' .. text(base_epoch) or ''
  return {'ln', base > 0 and term .. ':' .. text(base) .. ',' or '', 'lt', term, 'hz', '0', 'ix', base > 0 and 'n' or '', 'sc', '', 'mg', ''}
end

-- How a group stands, as RedisCells reads it. Only with the current generation's keys can it be known to be sound.
local function standing(key, set, more)
  local h = redis.call('HMGET', key, 'i', 'b', 'ln', 'hz', 'ix', 'mg', 'u', 'sc', 'sk', 'ss', 'sx', 'sr', 'st')
  local life, two = life_of(h[1])
  for k = 2, 13 do h[k] = (two or k == 2) and h[k] or '' end
  local settled = two and h[5] == '' and h[6] == ''
  local sound = settled and h[7] == '' and #redis.call('ZRANGEBYSCORE', set.changes, '(' .. text(number(h[2])), '+inf', 'LIMIT', 0, 1) == 0
  local flags = (two and 't' or '') .. (settled and 's' or '') .. (h[6] ~= '' and 'm' or '') .. (sound and 'o' or '') .. (more and 'x' or '')
  return {life, text(number(h[2])), h[3], text(number(h[4])), flags, h[8], h[9], text(number(h[10])), text(number(h[11])), text(number(h[12])), h[13]}
end

