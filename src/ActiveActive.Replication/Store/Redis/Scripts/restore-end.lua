-- Lets silos into a store that a backup was restored to. KEYS[1] identity hash, see incarnation-admit.lua. Answers {'ok'}.
redis.call('HDEL', KEYS[1], 'restoring')
return {'ok'}
