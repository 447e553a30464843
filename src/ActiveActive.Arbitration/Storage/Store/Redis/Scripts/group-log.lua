-- One request to the log of one ownership group: fence, append, trim, join or install. The rules are those of GroupLog, which is held against this
-- script request by request. Everything is fields of one hash, committed by the one HSET at the end: what is written before it and deleted behind it nothing
-- points to, so that a death in mid-script leaves at most garbage. That, and what joins leave behind, is for log-sweep.lua.
-- Runs behind group-format.lua and cells-fold.lua.
-- KEYS[1] hash of the group; for a trim also KEYS[2] generations of cells, KEYS[3]… the current one's seven keys, KEYS[10]… cells
-- ARGV: request, store incarnation meant, epoch, nonce, then by request:
--   fence   nothing
--   append  after, committed, trimmable, then per entry its operation and body
--   trim    up to, generation of the cells meant, the attempt to join that the plan was made under or ''; then, if there is a plan: the place that it
--           follows, '1' if it has format 2, number of cells, the field of each entry, and the rest as cells-fold.lua says
--   join    attempt, incarnation of the store as its admission settled it
--   install attempt, at least, base, epoch there, committed, then per entry its epoch and its operation and body
--   complete  as install, and before the entries the name of the copy in format 2 that it installs, horizon, lineage
-- Answers {status, incarnation, confirmed, epoch there, committed}; an accepted fence also base, epoch there and every entry. A trim that needs another
-- generation changes nothing and answers 'plan', with the generation and the attempt behind the five; one that needs another plan also with the entries.
-- Fields: i incarnation; e, n fence; c committed; b base, be its epoch, tb epoch that trimmed; l last; t trimmable; j attempt to join, r whether it
-- receives, rf first place received; g as b, for scripts of earlier versions; sg generation of the cells; x1, x2, … entries 'epoch:operation and body'; y<epoch>.<attempt>.<place> entries received for that
-- attempt to join, so that what an earlier attempt left behind is never taken for this one's
local key, request, meant, epoch, nonce = KEYS[1], ARGV[1], ARGV[2], tonumber(ARGV[3]), ARGV[4]

local head = redis.call('HMGET', key, 'i', 'e', 'n', 'c', 'b', 'be', 'tb', 'l', 't', 'j', 'r', 'rf', 'sg', 'mg')
local i, two = life_of(head[1])
local e, n = number(head[2]), head[3] or ''
local c, b, be, tb = number(head[4]), number(head[5]), number(head[6]), number(head[7])
local l, t, j = number(head[8]), number(head[9]), number(head[10])
local r, rf, sg = head[11] == '1', number(head[12]), head[13] or ''
local changed, fields, garbage, placed = false, {}, {}, {}

local function put(field, value)
  fields[#fields + 1] = field
  fields[#fields + 1] = value
end
local function rest_of(entry) return string.sub(entry, string.find(entry, ':', 1, true) + 1) end
local function place(at, entry)
  put('x' .. text(at), entry)
  placed[at] = entry
end
local function received_at(at) return 'y' .. text(e) .. '.' .. text(j) .. '.' .. text(at) end
local function entry_at(at) return placed[at] or redis.call('HGET', key, 'x' .. text(at)) end

-- In blocks: a server bounds how many arguments a script may pass.
local function entries(from, to)
  local found = {}
  while from <= to do
    local upto = math.min(to, from + 499)
    local names = {}
    for at = from, upto do names[#names + 1] = 'x' .. text(at) end
    for _, entry in ipairs(redis.call('HMGET', key, unpack(names))) do found[#found + 1] = entry end
    from = upto + 1
  end
  return found
end

local function finish(status, confirmed, log)
  if changed then
    put('i', two and MARK .. i or i) put('e', text(e)) put('n', n) put('c', text(c)) put('b', text(b)) put('be', text(be)) put('tb', text(tb))
    put('l', text(l)) put('t', text(t)) put('j', text(j)) put('r', r and '1' or '0') put('rf', text(rf)) put('g', text(b)) put('sg', sg)
    redis.call('HSET', key, unpack(fields))
    if #garbage > 0 then redis.call('HDEL', key, unpack(garbage)) end
  end
  local there = 0
  if confirmed == b then there = be elseif confirmed > b and confirmed <= l then there = epoch_of(entry_at(confirmed)) end
  local answer = {status, i, text(confirmed), text(there), text(c)}
  if log then
    answer[6] = text(b)
    answer[7] = text(be)
    for _, entry in ipairs(entries(b + 1, l)) do answer[#answer + 1] = entry end
  end
  return answer
end

-- Which life the store is was settled before this script was loaded, and told to every log. A request that means an earlier one was on its way
-- meanwhile: a join that brought that life back would be in no set that counts, or end one that does. The first join makes the log, empty.
local unborn = not head[2]
if request == 'join' then meant = ARGV[6] end
if i ~= meant and not (unborn and i == '' and request == 'join') then return finish('incarnation', l) end
if unborn then
  if request ~= 'join' then return finish('incarnation', l) end
  i, sg, changed = meant, meant, true
end
if epoch < e then return finish('lower', l) end
if epoch == e and nonce ~= n then return finish('nonce', l) end
if epoch > e then
  e, n, j, rf = epoch, nonce, 0, 0
  changed = true
end

if request == 'fence' then
  if r then r, rf, changed = false, 0, true end
  if two and redis.call('HGET', key, 'sc') ~= '' then redis.call('HSET', key, 'sc', '') end
  return finish('ok', l, true)
end

if request == 'append' then
  local after, committed, trimmable, count = number(ARGV[5]), number(ARGV[6]), number(ARGV[7]), #ARGV - 7
  if r then
    for k = 1, count do put(received_at(after + k), text(epoch) .. ':' .. ARGV[7 + k]) end
    if count > 0 and (rf == 0 or after + 1 < rf) then rf = after + 1 end
    changed = changed or count > 0
    return finish('ok', after + count)
  end
  if after > l then return finish('gap', l) end
  -- An earlier holder's entry stands where this append follows one of its sender's: the predecessor is still to come.
  if after > math.max(committed, b) and epoch_of(entry_at(after)) ~= epoch then return finish('gap', l) end
  if after < b and epoch > tb then return finish('diverged', l) end
  local first = math.max(after, b) + 1
  local known, restamped = entries(first, math.min(after + count, l)), false
  for k, entry in ipairs(known) do
    local at = first + k - 1
    if at <= c then
      if rest_of(entry) ~= ARGV[7 + at - after] then return finish('diverged', l) end
      if epoch_of(entry) ~= epoch then restamped = true end
    end
  end
  if restamped and after + count < c then return finish('diverged', l) end
  for at = first, after + count do
    local entry = text(epoch) .. ':' .. ARGV[7 + at - after]
    if at > l then
      place(at, entry)
      l = at
    elseif epoch_of(known[at - first + 1]) ~= epoch then
      -- What an earlier holder left behind this place uncommitted goes with it.
      place(at, entry)
      l = math.max(at, c)
    end
  end
  local confirmed = after + count
  local newc = math.max(c, math.min(committed, confirmed))
  local newt = math.max(t, math.min(trimmable, newc))
  changed = changed or #fields > 0 or newc ~= c or newt ~= t
  c, t = newc, newt
  return finish('ok', confirmed)
end

if request == 'trim' then
  local upto = math.min(number(ARGV[5]), t, b + 500)
  if upto <= b or r or (two and head[14] ~= '') then return finish('ok', b) end
  local fits = ARGV[8] == text(b) and upto == number(ARGV[5]) and (ARGV[7] == '' or ARGV[7] == text(j))
  if not fits or ARGV[6] ~= sg then
    local answer, bytes = finish('plan', b), 0
    answer[6], answer[7] = sg, text(j)
    for at = b + 1, fits and b or upto do
      if bytes >= 8388608 then break end
      answer[#answer + 1] = entry_at(at)
      bytes = bytes + #answer[#answer]
    end
    return answer
  end
  if ARGV[9] == '1' and not two then
    two = true
    redis.call('HSET', key, 'i', MARK .. i, unpack(format_two(b, be)))
  end
  redis.call('ZADD', KEYS[2], 0, sg)
  local terms = fold(key, set_at(3), 11 + upto - b, tonumber(ARGV[10]), two)
  if two then
    local was = redis.call('HMGET', key, 'ln', 'lt')
    local lineage, term = lineage_after(terms, was[1], was[2])
    if lineage ~= was[1] then put('ln', lineage) put('lt', term) end
  end
  be, tb, garbage = epoch_of(entry_at(upto)), epoch, {unpack(ARGV, 11, 10 + upto - b)}
  b, changed = upto, true
  return finish('ok', b)
end

if request == 'join' then
  local attempt = number(ARGV[5])
  if attempt < j or attempt < 1 then return finish('stale', l) end
  if attempt > j then j, r, rf, changed = attempt, true, 0, true end
  return finish('ok', l)
end

if request == 'install' or request == 'complete' then
  local attempt, least, base, baseepoch, committed = number(ARGV[5]), number(ARGV[6]), number(ARGV[7]), number(ARGV[8]), number(ARGV[9])
  local first = request == 'complete' and 12 or 9
  local count = (#ARGV - first) / 2
  if attempt ~= j or attempt < 1 then return finish('stale', l) end
  if not r then return finish('ok', l) end
  local last = base + count
  if last < least or (rf > 0 and rf > last + 1) then return finish('gap', last) end
  local copy = request == 'complete' and redis.call('HMGET', key, 'sc', 'sk', 'sx', 'sr', 'hz')
  -- The cells must be exactly those beneath the log that comes with them.
  if copy and not (two and copy[1] == ARGV[10] and number(copy[3]) == base and number(copy[4]) <= base and (copy[2] == '1' or b <= base)) then
    return finish('gap', last)
  end
  -- Any number of entries may have been received, and a command takes only so many: what the log has no entry for yet does not wait for the head.
  local function take(at, entry)
    if at > b and at <= l then place(at, entry) else redis.call('HSET', key, 'x' .. text(at), entry) end
  end
  for k = 1, count do take(base + k, ARGV[first - 1 + 2 * k] .. ':' .. ARGV[first + 2 * k]) end
  local received = rf > 0 and redis.call('HGET', key, received_at(last + 1))
  while received do
    last = last + 1
    take(last, received)
    received = redis.call('HGET', key, received_at(last + 1))
  end
  b, be, tb, c, t, l, r, rf, changed = base, baseepoch, epoch, committed, base, last, false, 0, true
  if not copy then
    sg, two = text(e) .. '.' .. text(j), false
    garbage[1] = 'u'
    return finish('ok', l)
  end
  local is_full = copy[2] == '1'
  if is_full then sg = copy[1] put('ix', '') else put('mg', copy[1]) end
  put('hz', is_full and ARGV[11] or text(math.max(number(copy[5]), number(ARGV[11]))))
  put('ln', ARGV[12]) put('lt', string.match(ARGV[12], '([^,:]*):%d+,$') or '') put('sc', '') put('u', '')
  return finish('ok', l)
end

return redis.error_reply('ERR no such request: ' .. request)
