-- Adds to the retired lives of a partition, in one HSET with the version that creations and removals of grains are checked against.
-- KEYS: partition hash; ARGV: incarnation, version they were read at, all of them now, number of their intervals, '1' when grains may remember some of them and were not told
-- Answers {'ok', new version}, or {'moved'} when somebody else has added to them.
local head = redis.call('HMGET', KEYS[1], 'i', 'rv', 'ru')
if not head[1] then return {'absent'} end
if head[1] ~= ARGV[1] then return {'incarnation', head[1]} end
local version = head[2] or '0'
if version ~= ARGV[2] then return {'moved'} end
local next = string.format('%.0f', tonumber(version) + 1)
redis.call('HSET', KEYS[1], 'rv', next, 'rl', ARGV[3], 'ri', ARGV[4], 'ru', ARGV[5] == '1' and next or head[3] or '')
return {'ok', next}
