using System.Globalization;
using System.Security.Cryptography;

namespace ActiveActive.Store.InMemory;

/// <summary>Executes the commands that the product's clients and scripts send to a store, one at a time.</summary>
internal sealed class VolatileCommands
{
    private readonly Lock _gate = new();
    private readonly VolatileScripts _scripts;
    private readonly string _history = RandomNumberGenerator.GetHexString(40, lowercase: true);
    private VolatileKeys _keys = new();
    private string _run = "";

    public VolatileCommands() => _scripts = new VolatileScripts((command, arguments) => _keys.Run(command, arguments));

    /// <summary>Simulates a new process with the same data: new run id, no scripts.</summary>
    public void BeginRun()
    {
        lock (_gate)
        {
            _run = RandomNumberGenerator.GetHexString(40, lowercase: true);
            _scripts.Forget();
        }
    }

    /// <summary>Forgets all keys.</summary>
    public void Clear()
    {
        lock (_gate) _keys = new VolatileKeys();
    }

    /// <summary>Executes a command.</summary>
    /// <returns>The reply, in the form <see cref="RedisProtocol.Write"/> takes.</returns>
    public object? Run(string[] request)
    {
        lock (_gate)
        {
            try
            {
                var arguments = request.AsSpan(1);
                return request[0].ToUpperInvariant() switch
                {
                    "EVAL" => _scripts.Run(_scripts.Load(arguments[0]), arguments[1..]),
                    "EVALSHA" => _scripts.Run(arguments[0], arguments[1..]),
                    "SCRIPT" => Script(arguments),
                    "INFO" => Info(),
                    "CONFIG" => Setting(arguments[^1]),
                    "PING" => arguments.Length > 0 ? arguments[0] : new RedisStatus("PONG"),
                    "ECHO" => arguments[0],
                    "SELECT" or "CLIENT" => RedisStatus.Ok,
                    "SCAN" => _keys.Scan(arguments),
                    "FLUSHALL" => Flush(),
                    _ => _keys.Run(request[0], arguments),
                };
            }
            catch (RedisFailureException failure)
            {
                return new RedisFailure(failure.Message);
            }
        }
    }

    private object Script(ReadOnlySpan<string> arguments)
    {
        switch (arguments[0].ToUpperInvariant())
        {
            case "LOAD":
                return _scripts.Load(arguments[1]);
            case "FLUSH":
                _scripts.Forget();
                return RedisStatus.Ok;
            case "EXISTS":
                var known = new object[arguments.Length - 1];
                for (var i = 0; i < known.Length; i++) known[i] = _scripts.Knows(arguments[i + 1]) ? 1L : 0L;
                return known;
            default:
                throw new RedisFailureException($"ERR unknown subcommand '{arguments[0]}'.");
        }
    }

    private RedisStatus Flush()
    {
        _keys = new VolatileKeys();
        return RedisStatus.Ok;
    }

    /// <summary>Reports what a fully durable server would, so that its clients behave no differently.</summary>
    private string Info() => string.Join("\r\n",
        "# Server", "redis_version:7.4.0", "redis_mode:standalone", $"run_id:{_run}", $"{StoreServerFacts.VolatileField}:1",
        "# Replication", "role:master", "connected_slaves:0",
        $"master_replid:{_history}", $"master_replid2:{new string('0', 40)}", "# Persistence", "loading:0", "aof_enabled:1",
        "# Memory", "maxmemory_policy:noeviction", "");

    private static object[] Setting(string name) => name.ToLowerInvariant() switch
    {
        "appendonly" => [name, "yes"],
        "appendfsync" => [name, "always"],
        "no-appendfsync-on-rewrite" => [name, "no"],
        "maxmemory-policy" => [name, "noeviction"],
        "databases" => [name, "16"],
        "timeout" => [name, "0"],
        _ => [],
    };
}
