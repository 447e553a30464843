-- Appends a part to the log of a partition's retired lives, in one HSET with the version that creations and removals of grains are checked against.
-- KEYS: partition hash; ARGV: incarnation, the part, and unless it only repeats what is retired: its weight, number of intervals of all lives, '1' when grains may remember some and were not told
-- Answers {'ok'}.
local head = redis.call('HMGET', KEYS[1], 'i', 'rv', 'ru', 'rn', 'rw', 'rl')
if not head[1] then return {'absent'} end
if head[1] ~= ARGV[1] then return {'incarnation', head[1]} end
local function plus(number, more) return string.format('%.0f', tonumber(number or '0') + more) end
local place = plus(head[4], 1)
local fields = {'rn', place, 'r:' .. place, ARGV[2]}
local function set(field, value) fields[#fields + 1], fields[#fields + 2] = field, value end
-- A release that knows no log must fail on this, and not believe that nothing is retired.
if not head[6] then set('rl', string.char(2)) end
if #ARGV > 2 then
  set('rv', plus(head[2], 1))
  set('rw', plus(head[5], tonumber(ARGV[3])))
  set('ri', ARGV[4])
  if ARGV[5] == '1' then set('ru', plus(head[2], 1)) end
end
redis.call('HSET', KEYS[1], unpack(fields))
return {'ok'}
