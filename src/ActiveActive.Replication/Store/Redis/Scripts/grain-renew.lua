-- Begins anew what a grain's hash says of itself and of what is to be shipped, some of which cannot be read. Its state is left alone and is to be shipped as a whole: nobody can tell any
-- more what of it is in the hub. The next write begins another life, since the last dot of the old one is not known either.
-- KEYS: partition hash, dirty set, grain's hash
-- ARGV: incarnation, the 'v' it was found with (empty: none), the one it gets, time now
-- Answers {'ok'}, or {'changed'} when somebody else has written it since.
local incarnation = redis.call('HGET', KEYS[1], 'i')
if not incarnation then return {'absent'} end
if incarnation ~= ARGV[1] then return {'incarnation', incarnation} end
if redis.call('EXISTS', KEYS[3]) == 0 or (redis.call('HGET', KEYS[3], 'v') or '') ~= ARGV[2] then return {'changed'} end
redis.call('ZADD', KEYS[2], 'NX', ARGV[4], KEYS[3])
redis.call('HSET', KEYS[3], 'v', ARGV[3], 'p', '0 0 ' .. ARGV[4] .. ' =', 'd', '', 'l', '', 'h', '0')
return {'ok'}
