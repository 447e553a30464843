-- Notes that a conflict was replayed, and forgets the oldest notes. KEYS: replays; ARGV: time, the conflict, most notes. Answers {'ok'}.
redis.call('ZADD', KEYS[1], ARGV[1], ARGV[2])
redis.call('ZREMRANGEBYRANK', KEYS[1], '0', string.format('%.0f', -tonumber(ARGV[3]) - 1))
return {'ok'}
