-- Moves entries of a log into the cells and records beneath it, as a TrimPlan says. Stands between group-format.lua and group-log.lua.
-- A slice of an entry is three arguments: its place, and the first and last byte for string.sub. The plan is, after the fields of the entries:
--   per cell its name, the slice of its last state, and its number of steps; then each step's kind, operation and slice
--   the number of batches; per batch its place and number of records, and per record its key and slice
--   each term with its first place
local function epoch_of(entry) return number(string.sub(entry, 1, string.find(entry, ':', 1, true) - 1)) end

local function slice(log, read, at)
  local place = ARGV[at]
  read[place] = read[place] or redis.call('HGET', log, 'x' .. place)
  return string.sub(read[place], ARGV[at + 1], ARGV[at + 2])
end

-- What some steps make of a cell that is stored up to a place, with so many patches: of each result the last word counts.
local function change(log, read, at, steps, stored, patches)
  local cell = {results = {}, fields = {}, patches = patches, had = patches}
  for step = at, at + 5 * (steps - 1), 5 do
    local kind, is_new = ARGV[step], tonumber(ARGV[step + 2]) > stored
    if kind == '3' or kind == '4' then
      cell.results['o' .. ARGV[step + 1]] = kind == '3' and slice(log, read, step + 2)
    elseif is_new then
      cell.patches = kind == '1' and 0 or cell.patches + 1
      add(cell.fields, kind == '1' and 's' or 'd' .. text(cell.patches), slice(log, read, step + 2))
    end
  end
  return cell
end

-- Results come before the state that shows them, or with it. Place, state and patches are one write.
local function write(key, place, cell)
  local kept, forgotten, spent = {}, {}, {}
  for result, record in pairs(cell.results) do
    if record then add(kept, result, record) else forgotten[#forgotten + 1] = result end
  end
  if #kept > 496 then
    in_blocks('HSET', key, kept)
    kept = {}
  end
  in_blocks('HDEL', key, forgotten)
  if #cell.fields > 0 then add(kept, 'p', place) end
  for _, field in ipairs(cell.fields) do kept[#kept + 1] = field end
  if cell.patches ~= cell.had then add(kept, 'n', text(cell.patches)) end
  for k = cell.patches + 1, cell.had do spent[#spent + 1] = 'd' .. text(k) end
  if #kept > 0 then redis.call('HSET', key, unpack(kept)) end
  in_blocks('HDEL', key, spent)
end

-- Repeating it is harmless: a state never goes back. The indexes are written first, so they may name too much but never miss anything.
-- Answers where the plan's terms begin.
local function fold(log, set, first, count, is_two)
  local wanted, read, states, cells, index, changes, graves, aging = {}, {}, {}, {}, {}, {}, {}, {}
  for k = 1, count do wanted[k] = 'x' .. ARGV[first + 5 * k - 4] end
  local entries, at = values_of(log, wanted), first + 5 * count
  for k = 1, count do
    local own = first + 5 * k - 5
    local name, place, steps = ARGV[own], ARGV[own + 1], ARGV[own + 4]
    local head = redis.call('HMGET', KEYS[9 + k], 'p', 'n')
    local stored, patches = head[1] and tonumber(head[1]) or 0, head[2] and tonumber(head[2]) or 0
    local ahead = stored - tonumber(place)
    if steps ~= '0' then
      read[place] = entries[k]
      cells[k], at = change(log, read, at, tonumber(steps), stored, patches), at + 5 * tonumber(steps)
      if next(cells[k].results) then add(aging, '0', name) end
    elseif ahead < 0 then
      states[k] = string.sub(entries[k], ARGV[own + 2], ARGV[own + 3])
      if patches > 0 then cells[k] = {results = {}, fields = {'s', states[k]}, patches = 0, had = patches} end
    end
    if not head[1] then add(index, '0', name) end
    changes[2 * k - 1], changes[2 * k] = ahead > 0 and head[1] or place, name
    -- A patch is never empty.
    if ahead <= 0 and ARGV[own + 3] == '0' then add(graves, place, name) end
  end
  in_blocks('ZADD', set.index, index)
  if is_two then
    for k = 2, #aging, 2 do redis.call('ZADD', set.aging, 'NX', 0, aging[k]) end
    in_blocks('ZADD', set.changes, changes)
    in_blocks('ZADD', set.graves, graves)
  end
  local batches = tonumber(ARGV[at])
  at = at + 1
  for _ = 1, batches do
    local keys, records = {}, {}
    for r = 1, tonumber(ARGV[at + 1]) do keys[r], records[r] = ARGV[at + 4 * r - 2], slice(log, read, at + 4 * r - 1) end
    put_batch(set, ARGV[at], keys, records)
    at = at + 2 + 4 * #keys
  end
  for k = 1, count do
    local place = ARGV[first + 5 * k - 4]
    if cells[k] then write(KEYS[9 + k], place, cells[k]) elseif states[k] then redis.call('HSET', KEYS[9 + k], 'p', place, 's', states[k]) end
  end
  return at
end

-- The lineage and its last term after the entries; see Lineage.
local function lineage_after(terms, lineage, last)
  for at = terms, #ARGV, 2 do
    if ARGV[at] ~= last then
      lineage, last = lineage .. ARGV[at] .. ':' .. ARGV[at + 1] .. ',', ARGV[at]
      if #lineage > 8000 then lineage = string.sub(lineage, string.find(lineage, ',', 4001, true) + 1) end
    end
  end
  return lineage, last
end
