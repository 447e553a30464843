-- Decides, once per restart of the server, under which incarnation the store goes on, and leaves the decision where every silo finds it.
-- KEYS[1] identity hash; ARGV: run id of the server that answers, incarnation to use if a new one is needed, '1' when the server flushes every write before it acknowledges it, '1' when it was a
-- replica that has been promoted, the history of its data ('' when it does not tell), an incarnation of which something is known to be missing here ('' for none),
-- and the backup that is being restored here ('' for a silo)
-- Answers {'restoring', backup} to whom must not use it now, because a backup is being restored here, or because one was to be and the store is not empty; else
-- {incarnation, reason}: same (this run was seen before), kept (restarted, lost nothing), lost (restarted, may have lost), empty (no record).
-- Fields: run and i as above; f '1' when that run flushed first whenever it was looked at. Both have to: the word of the new run says nothing about what the old one had flushed, and what a
-- run that flushes late writes here may be lost itself. Older code wrote no f, and let servers in that flush late: without it nothing is kept, which costs a comparison with the other site,
-- and only where the server restarts before newer code has met it. A promoted replica has the record of its master, and may lack what that acknowledged last. So may a run that was seen before,
-- when it was another's replica meanwhile: h is a run and the history it had. Older code writes none, an empty one, or leaves that of an earlier run; then the run alone decides.
local record = redis.call('HMGET', KEYS[1], 'run', 'i', 'f', 'h')
local h = ARGV[1] .. ' ' .. ARGV[5]
local function new(reason)
  redis.call('HSET', KEYS[1], 'run', ARGV[1], 'i', ARGV[2], 'f', ARGV[3], 'h', h)
  return {ARGV[2], reason}
end
local restoring = redis.call('HGET', KEYS[1], 'restoring') or ''
if restoring ~= ARGV[7] then
  if restoring ~= '' or record[2] then return {'restoring', restoring} end
  redis.call('HSET', KEYS[1], 'restoring', ARGV[7])
end
if not record[2] then return new('empty') end
if record[2] == ARGV[6] then return new('lost') end
local same = record[1] == ARGV[1]
if same and ARGV[4] == '1' and record[4] and record[4] ~= h and record[4] ~= ARGV[1] .. ' ' and string.find(record[4], ARGV[1] .. ' ', 1, true) == 1 then return new('lost') end
if not same and (record[3] ~= '1' or ARGV[3] ~= '1' or ARGV[4] == '1') then return new('lost') end
local f = record[3]
if same and (not f or ARGV[3] < f) then f = ARGV[3] end
if not same or f ~= record[3] or record[4] ~= h then redis.call('HSET', KEYS[1], 'run', ARGV[1], 'f', f, 'h', h) end
return {record[2], same and 'same' or 'kept'}
