-- Brings a partition under the store's incarnation. Lives and ship numbers are counted per incarnation, so they start anew with it, and must never do so for one that ended.
-- KEYS[1] partition hash; ARGV: incarnation it was under before the store's was asked for ('' for none), and the store's; nothing to be told only.
-- Answers the incarnation it is under now. That is neither of the two when a later admission was faster.
local incarnation = redis.call('HGET', KEYS[1], 'i') or ''
if #ARGV == 0 or incarnation ~= ARGV[1] then return incarnation end
redis.call('HSET', KEYS[1], 'i', ARGV[2], 'n', '0', 'm', '0', 'k', '0')
return ARGV[2]
