-- Every grain of a partition that remembered retired lives has been told. KEYS: partition hash; ARGV: incarnation, version they had when the telling began. Answers {'ok'}.
local head = redis.call('HMGET', KEYS[1], 'i', 'ru')
if not head[1] then return {'absent'} end
if head[1] ~= ARGV[1] then return {'incarnation', head[1]} end
if head[2] == ARGV[2] then redis.call('HSET', KEYS[1], 'ru', '') end
return {'ok'}
