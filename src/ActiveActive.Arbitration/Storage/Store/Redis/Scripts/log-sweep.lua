-- Deletes entries that a group's log does not point to: of the log that a copy replaced, and received for joins that are over. A page at a time, because there may be any number.
-- KEYS[1] hash of the group, see group-log.lua
-- ARGV: where to go on, 0 to begin
-- Answers where to go on; nothing at the end.
local head = redis.call('HMGET', KEYS[1], 'e', 'j', 'r', 'b', 'l')
if not head[1] then return '' end
local receiving, b, l = head[3] == '1' and 'y' .. head[1] .. '.' .. head[2] .. '.', tonumber(head[4]), tonumber(head[5])
local page, found = redis.call('HSCAN', KEYS[1], ARGV[1], 'COUNT', 100), false
for k = 1, #page[2], 2 do
  local name = page[2][k]
  local kind, place = string.sub(name, 1, 1), tonumber(string.sub(name, 2))
  if (kind == 'x' and (place <= b or place > l)) or (kind == 'y' and not (receiving and string.sub(name, 1, #receiving) == receiving)) then
    redis.call('HDEL', KEYS[1], name)
    found = true
  end
end
-- Where a server counts fields, others have moved up into the place of those deleted.
if found then return ARGV[1] end
return page[1] == '0' and '' or page[1]
