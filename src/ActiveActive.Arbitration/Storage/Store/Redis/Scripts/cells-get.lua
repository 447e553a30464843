-- Reads one cell each of several groups, as cells-read.lua would, where nothing about it is unusual. For any other, that script is asked. Changes nothing.
-- KEYS: per read the hash of the group, and the cell
-- ARGV: per read the store incarnation meant, epoch, nonce, generation
-- Answers per read the cell's fields and values, or 0 when it was left alone.
local answer = {}
for k = 1, #KEYS / 2 do
  local head, at = redis.pcall('HMGET', KEYS[2 * k - 1], 'i', 'e', 'n', 'sg', 'mg'), 4 * k - 3
  -- For the mark of format 2, see group-format.lua.
  local cell = (head[1] == ARGV[at] or head[1] == 'format 2 ' .. ARGV[at] and head[5] == '')
    and head[2] == ARGV[at + 1] and head[3] == ARGV[at + 2] and head[4] == ARGV[at + 3] and redis.pcall('HGETALL', KEYS[2 * k])
  answer[k] = cell and not cell.err and cell or 0
end
return answer
