-- Commits one write of each of several grains. What a grain is, and what of it is to be shipped, are fields of its one hash, written by one HSET: each grain
-- commits wholly or not at all. The dirty set and the index are marked before it, so that they may name a grain with nothing to ship or nothing in it, and never
-- miss one; a grain with something pending is in the dirty set already. A grain whose version moved since it was read is left alone, which is what keeps a dot from
-- being used twice. Conflicts that a merge records are among its further fields, and marked before it in the partition's index of conflicts, which keeps the newest.
-- The digest of the grain's bucket, a field of its partition's hash, is changed before it, too: a server that dies in between leaves it wrong, and the digests are counted anew
-- after every restart. A tombstone is marked before it as well: some of those marked may hold something again. A write that makes a grain, removes it or brings it another site's
-- life is left alone when lives were retired since it was made. The version of these rises above that of every grain removed, and a new grain's begins there: a key's versions
-- never repeat. Nothing is written unless every partition is under the incarnation.
-- A patch is one more field of the same HSET. A whole state ends the patches in that HSET, and their fields are removed after it.
-- Runs behind write-counts.lua, which adds to the keys, the arguments and the answer.
-- KEYS: per partition its hash, dirty set, index of grains and tombstones, then one hash per grain of it; last the indexes of conflicts of partitions that have new ones
-- ARGV: incarnation, score for the dirty set, most dirty grains of a partition, number of partitions, where conflicts begin in ARGV, where in a grain's name its bucket is,
--       then per partition the number of grains, then per grain:
--       version it was read at and a space ('0 ': does not exist), 'v', 's' (empty: the grain is removed), 'p' ('' for a merge, which ships nothing and leaves alone what is pending),
--       change of the bucket's digest, 't' for a tombstone with the version of the retired lives it was made under where that counts, number of arguments that follow (with patches
--       also the field that takes 's', and how many patches are removed), then further
--       fields and their values; then per index of conflicts their number, and time and name of each; last the most conflicts of a partition
-- Answers {'ok', then per grain the dot shipped so far, or minus the version found less one when it moved, or 'full', or 'retired'; last how many conflicts fell out, if any did}.
local sections = tonumber(ARGV[4])
local key = 1
for s = 1, sections do
  local incarnation = redis.call('HGET', KEYS[key], 'i')
  if not incarnation then return {'absent'} end
  if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
  key = key + 4 + tonumber(ARGV[6 + s])
end
if is_behind() then return {'behind'} end
local lost, at = 0, tonumber(ARGV[5])
for k = key, last_key do
  local last = at + 2 * tonumber(ARGV[at])
  for from = at + 1, last, 200 do redis.call('ZADD', KEYS[k], unpack(ARGV, from, math.min(from + 199, last))) end
  lost = lost + redis.call('ZREMRANGEBYRANK', KEYS[k], '0', string.format('%.0f', -tonumber(ARGV[last_argument]) - 1))
  at = last + 1
end
local answer = {'ok'}
local most = tonumber(ARGV[3])
local bucket = tonumber(ARGV[6])
at = 7 + sections
key = 1
for s = 1, sections do
  local partition, dirty, index, graves = KEYS[key], KEYS[key + 1], KEYS[key + 2], KEYS[key + 3]
  local retired = false
  key = key + 4
  for g = 1, tonumber(ARGV[6 + s]) do
    local grain, ships, grave, further = KEYS[key], ARGV[at + 3], ARGV[at + 5], tonumber(ARGV[at + 6])
    local field, replaced = 's', nil
    if not further then
      further, field, replaced = string.match(ARGV[at + 6], '^(%d+) (%S+) (%d+)$')
      further, replaced = tonumber(further), tonumber(replaced)
    end
    key = key + 1
    local head = redis.call('HMGET', grain, 'v', 'p', 'h')
    local found = head[1] or '0 '
    -- Damage to one grain's hash must not shift or stop the answers of the others.
    local result = tonumber(head[3] or '0') or 0
    local known = grave ~= '' and string.match(grave, '%d+')
    if known and not retired then retired = redis.call('HGET', partition, 'rv') or '0' end
    if string.find(found, ARGV[at], 1, true) ~= 1 then
      result = -tonumber(string.match(found, '^%d+') or '0') - 1
    elseif known and known ~= retired then
      result = 'retired'
    elseif ARGV[at + 2] == '' then
      local version = string.match(found, '^%d+')
      if tonumber(version) > tonumber(retired) then
        retired = version
        redis.call('HSET', partition, 'rv', retired)
      end
      if ARGV[at + 4] ~= '0' then redis.call('HINCRBY', partition, string.sub(grain, bucket, bucket + 1), ARGV[at + 4]) end
      redis.call('DEL', grain)
      redis.call('ZREM', index, grain)
      redis.call('ZREM', dirty, grain)
      redis.call('ZREM', graves, grain)
      result = 0
    elseif ships ~= '' and (head[2] or '') == '' and redis.call('ZADD', dirty, 'NX', ARGV[2], grain) == 1 and redis.call('ZCARD', dirty) > most then
      redis.call('ZREM', dirty, grain)
      result = 'full'
    else
      if not head[1] then redis.call('ZADD', index, '0', grain) end
      if ARGV[at + 4] ~= '0' then redis.call('HINCRBY', partition, string.sub(grain, bucket, bucket + 1), ARGV[at + 4]) end
      if grave ~= '' and string.sub(grave, 1, 1) == 't' then redis.call('ZADD', graves, ARGV[2], grain) end
      if further > 0 then
        local fields = {'v', ARGV[at + 1], field, ARGV[at + 2]}
        if ships ~= '' then fields[5], fields[6] = 'p', ships end
        for f = at + 7, at + 6 + further do fields[#fields + 1] = ARGV[f] end
        redis.call('HSET', grain, unpack(fields))
        if replaced and replaced > 0 then
          local gone = {'sn'}
          for p = 1, replaced do
            gone[#gone + 1] = string.format('s%.0f', p)
            if #gone == 200 or p == replaced then
              redis.call('HDEL', grain, unpack(gone))
              gone = {}
            end
          end
        end
      elseif ships ~= '' then
        redis.call('HSET', grain, 'v', ARGV[at + 1], 's', ARGV[at + 2], 'p', ships)
      else
        redis.call('HSET', grain, 'v', ARGV[at + 1], 's', ARGV[at + 2])
      end
    end
    answer[#answer + 1] = result
    at = at + 7 + further
  end
end
if lost > 0 then answer[#answer + 1] = lost end
return counted(answer)
