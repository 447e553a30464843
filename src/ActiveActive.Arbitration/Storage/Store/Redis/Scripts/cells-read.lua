-- Reads cells of a group, for the group's holder only. Changes nothing. Runs behind group-format.lua.
-- KEYS[1] hash of the group, KEYS[2] index of the generation, KEYS[3]… cells
-- ARGV: store incarnation meant, epoch, nonce, generation, then 'list', first rank, last rank; or 'get'
-- Answers {status, generation}, and behind it names, or one list of fields and values per cell.
local head = redis.call('HMGET', KEYS[1], 'i', 'e', 'n', 'sg', 'mg')
local life, two = life_of(head[1])
local sg = head[4] or ''
if not head[1] or life ~= ARGV[1] then return {'incarnation', sg} end
if tonumber(head[2] or '0') > tonumber(ARGV[2]) then return {'lower', sg} end
if head[2] ~= ARGV[2] or head[3] ~= ARGV[3] then return {'nonce', sg} end
if sg ~= ARGV[4] then return {'generation', sg} end
if two and (ARGV[5] == 'list' or head[5] ~= '') then return {'format', sg} end
local answer = {'ok', sg}
if ARGV[5] == 'list' then
  for _, name in ipairs(redis.call('ZRANGE', KEYS[2], ARGV[6], ARGV[7])) do answer[#answer + 1] = name end
else
  for k = 3, #KEYS do answer[#answer + 1] = redis.call('HGETALL', KEYS[k]) end
end
return answer
