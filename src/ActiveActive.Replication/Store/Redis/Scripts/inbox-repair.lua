-- Keeps account of state that is to be asked of another site, and of what is owed to it.
-- KEYS: partition hash, inbox hash; ARGV: incarnation, what, and its argument:
--   'ask'    state of the partition is to be asked of the other site
--   'done'   the state was received whole; the asking it answers, and what the other site had shipped before ('incarnation:number'), if it told
--   'peer'   the other site asks for state; the incarnation of its store
--   'owe'    an event was applied late; the incarnation of the other site's store it was shipped under (see inbox-advance)
--   'told'   the other site was told to ask again; the debt it settles
-- Answers {'ok', count of askings}. Askings and debts are counted, so that one that arises while an earlier one is being settled is not taken for settled with it.
local incarnation = redis.call('HGET', KEYS[1], 'i')
if not incarnation then return {'absent'} end
if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
local head = redis.call('HMGET', KEYS[2], 'asked', 'answered', 'owed', 'told', 'peer')
local asked = tonumber(head[1] or '0')
if ARGV[2] == 'ask' then
  asked = asked + 1
  redis.call('HSET', KEYS[2], 'asked', string.format('%.0f', asked))
elseif ARGV[2] == 'done' and tonumber(ARGV[3]) >= tonumber(head[2] or '0') then
  redis.call('HSET', KEYS[2], 'answered', ARGV[3], 'whole', ARGV[1])
  if ARGV[4] then redis.call('HSET', KEYS[2], 'received', ARGV[4]) end
elseif ARGV[2] == 'peer' and head[5] ~= ARGV[3] then
  redis.call('HSET', KEYS[2], 'peer', ARGV[3])
elseif ARGV[2] == 'owe' and head[5] and head[5] ~= ARGV[3] then
  redis.call('HSET', KEYS[2], 'owed', string.format('%.0f', tonumber(head[3] or '0') + 1))
elseif ARGV[2] == 'told' and tonumber(ARGV[3]) > tonumber(head[4] or '0') then
  redis.call('HSET', KEYS[2], 'told', ARGV[3])
end
return {'ok', string.format('%.0f', asked)}
