-- Records whether a site takes part. KEYS: sites; ARGV: site, the record, '1' when what is known of it already stays. Answers {'ok', the record that holds}.
if ARGV[3] == '1' then redis.call('HSETNX', KEYS[1], ARGV[1], ARGV[2]) else redis.call('HSET', KEYS[1], ARGV[1], ARGV[2]) end
return {'ok', redis.call('HGET', KEYS[1], ARGV[1])}
