-- Forgets a parked event that was applied after all, or given up. KEYS: partition hash, parked hash; ARGV: incarnation, id. Answers {'ok', number left}.
local incarnation = redis.call('HGET', KEYS[1], 'i')
if not incarnation then return {'absent'} end
if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
redis.call('HDEL', KEYS[2], ARGV[2])
return {'ok', string.format('%.0f', redis.call('HLEN', KEYS[2]))}
