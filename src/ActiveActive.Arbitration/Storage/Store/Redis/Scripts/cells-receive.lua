-- Takes cells of a holder's copy in format 1 into the generation that the install of the same attempt will make the current one. Idempotent. Runs behind group-format.lua.
-- KEYS[1] hash of the group, KEYS[2] generations, KEYS[3] index of the generation, KEYS[4]… cells
-- ARGV: store incarnation meant, epoch, nonce, attempt, then per cell name, place, state, number of results, and each one's operation and record
local head = redis.call('HMGET', KEYS[1], 'i', 'e', 'n', 'j', 'r')
if not head[1] or life_of(head[1]) ~= ARGV[1] then return 'incarnation' end
if tonumber(head[2] or '0') > tonumber(ARGV[2]) then return 'lower' end
if head[2] ~= ARGV[2] or head[3] ~= ARGV[3] then return 'nonce' end
if head[4] ~= ARGV[4] or head[5] ~= '1' then return 'stale' end
redis.call('ZADD', KEYS[2], 0, ARGV[2] .. '.' .. ARGV[4])
local at = 5
for k = 4, #KEYS do
  redis.call('ZADD', KEYS[3], 0, ARGV[at])
  for result = 1, tonumber(ARGV[at + 3]) do redis.call('HSET', KEYS[k], 'o' .. ARGV[at + 2 + 2 * result], ARGV[at + 3 + 2 * result]) end
  redis.call('HSET', KEYS[k], 'p', ARGV[at + 1], 's', ARGV[at + 2])
  at = at + 4 + 2 * tonumber(ARGV[at + 3])
end
return 'ok'
