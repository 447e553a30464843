-- Moves entries of a log into the cells and records beneath it; see CommitBody for their form. Stands between group-format.lua and group-log.lua.
local function epoch_of(entry) return number(string.sub(entry, 1, string.find(entry, ':', 1, true) - 1)) end

-- The cell that an entry names, where the body goes on, and its term if it is in format 2. Nil for a format that this script does not know.
local function cell_in(entry)
  local p = string.find(entry, ':', 1, true) + 1
  p = p + 2 + u16(entry, p)
  local format, term = string.byte(entry, p), nil
  if format == 2 then term, p = string.sub(entry, p + 1, p + 12), p + 12 elseif format ~= 1 then return nil end
  local last = p + 2 + u16(entry, p + 1)
  return string.sub(entry, p + 3, last), last + 1, term
end

-- Adds to a cell's changes what an entry makes of it: of each result the last word counts, of the state the last whole one and the patches after it.
local function change(cell, entry, p, place, is_two, batch)
  local count = u16(entry, p)
  p = p + 2
  for _ = 1, count do
    local id = u16(entry, p)
    local record = u32(entry, p + 2 + id)
    if id > 0 then cell.results['o' .. string.sub(entry, p + 2, p + 1 + id)] = string.sub(entry, p + 6 + id, p + 5 + id + record) end
    p = p + 6 + id + record
  end
  count = u16(entry, p)
  p = p + 2
  for _ = 1, count do
    local id = u16(entry, p)
    cell.results['o' .. string.sub(entry, p + 2, p + 1 + id)] = false
    p = p + 2 + id
  end
  local is_patch = is_two and string.byte(entry, p) == 1
  if is_two then p = p + 1 end
  local step = {entry = entry, first = p + 4, last = p + 3 + u32(entry, p), place = place}
  if is_patch then cell.patches[#cell.patches + 1] = step else cell.whole, cell.patches = step, {} end
  cell.place = place
  if not is_two then return end
  count, p = u16(entry, step.last + 1), step.last + 3
  for _ = 1, count do
    local length = u32(entry, p + 16)
    batch.keys[#batch.keys + 1] = string.sub(entry, p, p + 15)
    batch.records[#batch.keys] = string.sub(entry, p + 20, p + 19 + length)
    batch.bytes = batch.bytes + length
    p = p + 20 + length
  end
end

-- Results come before the state that shows them, or with it. Place, state and patches are one write.
local function write(key, cell)
  local kept, forgotten = {}, {}
  for result, record in pairs(cell.results) do
    if record then add(kept, result, record) else forgotten[#forgotten + 1] = result end
  end
  if #kept > 496 then
    in_blocks('HSET', key, kept)
    kept = {}
  end
  in_blocks('HDEL', key, forgotten)
  local count, spent = cell.count, {}
  if cell.stored < cell.place then
    add(kept, 'p', text(cell.place))
    if cell.whole and cell.whole.place > cell.stored then
      add(kept, 's', string.sub(cell.whole.entry, cell.whole.first, cell.whole.last))
      count = 0
    end
    for _, patch in ipairs(cell.patches) do
      if patch.place > cell.stored then
        count = count + 1
        add(kept, 'd' .. text(count), string.sub(patch.entry, patch.first, patch.last))
      end
    end
    if count ~= cell.count then add(kept, 'n', text(count)) end
    for k = count + 1, cell.count do spent[#spent + 1] = 'd' .. text(k) end
  end
  if #kept > 0 then redis.call('HSET', key, unpack(kept)) end
  in_blocks('HDEL', key, spent)
end

-- Says which cells some entries belong to, and whether one of them is in format 2; or nil and the number of one that cannot be read.
local function survey(entries)
  local found = {names = {}, cells = {}, steps = {}, is_two = false}
  for k, entry in ipairs(entries) do
    local name, p, term = cell_in(entry)
    if not name then return nil, k end
    if not found.cells[name] then
      found.cells[name] = {results = {}, patches = {}}
      found.names[#found.names + 1] = name
    end
    found.steps[k] = {entry = entry, cell = found.cells[name], p = p, term = term}
    found.is_two = found.is_two or term ~= nil
  end
  return found
end

-- Repeating it is harmless: a state never goes back. The indexes are written first, so they may name too much but never miss anything.
local function fold(found, from, set, known, is_two)
  local batches, batch = {}, {keys = {}, records = {}, bytes = 0}
  for k, step in ipairs(found.steps) do
    change(step.cell, step.entry, step.p, from + k - 1, step.term ~= nil, batch)
    if #batch.keys >= 512 or batch.bytes >= 131072 or k == #found.steps then
      batch.place = text(from + k - 1)
      batches[#batches + 1], batch = batch, {keys = {}, records = {}, bytes = 0}
    end
  end
  local index, changes, graves = {}, {}, {}
  for _, name in ipairs(found.names) do
    local cell = found.cells[name]
    local stored = redis.call('HMGET', known[name], 'p', 'n')
    cell.stored, cell.count = number(stored[1]), number(stored[2])
    add(index, 0, name)
    if is_two then
      add(changes, text(math.max(cell.place, cell.stored)), name)
      if cell.place >= cell.stored and #cell.patches == 0 and cell.whole.last < cell.whole.first then add(graves, text(cell.place), name) end
      if next(cell.results) then redis.call('ZADD', set.aging, 'NX', 0, name) end
    end
  end
  in_blocks('ZADD', set.index, index)
  in_blocks('ZADD', set.changes, changes)
  in_blocks('ZADD', set.graves, graves)
  for _, each in ipairs(batches) do put_batch(set, each.place, each.keys, each.records) end
  for _, name in ipairs(found.names) do write(known[name], found.cells[name]) end
end

-- The lineage and its last term after the entries; see Lineage.
local function lineage_after(found, from, lineage, last)
  for k, step in ipairs(found.steps) do
    local term = step.term or '#' .. text(epoch_of(step.entry))
    if term ~= last then
      lineage, last = lineage .. term .. ':' .. text(from + k - 1) .. ',', term
      if #lineage > 8000 then lineage = string.sub(lineage, string.find(lineage, ',', 4001, true) + 1) end
    end
  end
  return lineage, last
end

