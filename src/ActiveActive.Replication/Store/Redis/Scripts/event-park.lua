-- Keeps an event that cannot be applied. Parking it again changes nothing.
-- KEYS: partition hash, parked hash; ARGV: incarnation, id, what is kept, most kept. Answers {'ok' or 'full', number kept}.
local incarnation = redis.call('HGET', KEYS[1], 'i')
if not incarnation then return {'absent'} end
if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
local kept = redis.call('HLEN', KEYS[2])
if redis.call('HEXISTS', KEYS[2], ARGV[2]) == 1 then return {'ok', string.format('%.0f', kept)} end
if kept >= tonumber(ARGV[4]) then return {'full', string.format('%.0f', kept)} end
redis.call('HSET', KEYS[2], ARGV[2], ARGV[3])
return {'ok', string.format('%.0f', kept + 1)}
