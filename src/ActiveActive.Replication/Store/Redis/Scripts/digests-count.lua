-- Counts the digests of some buckets of a partition anew, from what the hashes of their grains say, and at one moment: writes that come before or after it change them as ever.
-- KEYS: partition hash, index of grains, then every grain of these buckets
-- ARGV: incarnation, first bucket, the one behind the last, where the names of the first begin, and of the one behind the last, where in a grain's name its bucket is, run id of the
--       server since whose start every other bucket was counted; empty when that is not so
-- Answers {'ok'}, or {'changed'} when grains came or went since they were listed.
local incarnation = redis.call('HGET', KEYS[1], 'i')
if not incarnation then return {'absent'} end
if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
if redis.call('ZLEXCOUNT', KEYS[2], '[' .. ARGV[4], '(' .. ARGV[5]) ~= #KEYS - 2 then return {'changed'} end
local place = tonumber(ARGV[6])
local sums = {}
for k = 3, #KEYS do
  local version = redis.call('HGET', KEYS[k], 'v')
  if version then
    local bucket = string.sub(KEYS[k], place, place + 1)
    sums[bucket] = (sums[bucket] or 0) + tonumber(string.match(version, '%S+$'))
  elseif not redis.call('ZSCORE', KEYS[2], KEYS[k]) then
    return {'changed'}
  end
end
local none, some = {}, {}
for b = tonumber(ARGV[2]), tonumber(ARGV[3]) - 1 do
  local bucket = string.format('%02x', b)
  if (sums[bucket] or 0) == 0 then
    none[#none + 1] = bucket
  else
    some[#some + 1], some[#some + 2] = bucket, string.format('%.0f', sums[bucket])
  end
end
if ARGV[7] ~= '' then some[#some + 1], some[#some + 2] = 'r', ARGV[7] end
if #none > 0 then redis.call('HDEL', KEYS[1], unpack(none)) end
if #some > 0 then redis.call('HSET', KEYS[1], unpack(some)) end
return {'ok'}
