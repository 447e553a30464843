-- Tells about how large some states are, so that few large ones are read at once. Reads only. KEYS: hashes of grains. Answers the bytes of each.
local sizes = {}
for k = 1, #KEYS do sizes[k] = redis.call('HSTRLEN', KEYS[k], 's') end
return sizes
