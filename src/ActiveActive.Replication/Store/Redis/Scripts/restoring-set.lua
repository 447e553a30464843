-- Keeps silos out of a store, or lets them in. KEYS[1] identity hash, see incarnation-admit.lua; ARGV: the restore, '' for none. Answers {'ok'}.
if ARGV[1] == '' then redis.call('HDEL', KEYS[1], 'restoring') else redis.call('HSET', KEYS[1], 'restoring', ARGV[1]) end
return {'ok'}
