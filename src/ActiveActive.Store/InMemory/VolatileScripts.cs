using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Lua;
using Lua.Runtime;
using Lua.Standard;

namespace ActiveActive.Store.InMemory;

/// <summary>Runs scripts as redis-server does: by digest, with <c>KEYS</c>, <c>ARGV</c> and <c>redis.call</c>. Not thread-safe.</summary>
internal sealed class VolatileScripts
{
    private readonly LuaState _lua = LuaState.Create();
    private readonly Dictionary<string, LuaClosure> _loaded = new(StringComparer.Ordinal);
    private readonly RunCommand _run;

    /// <param name="run">Executes a script's command.</param>
    public VolatileScripts(RunCommand run)
    {
        _run = run;
        _lua.OpenStringLibrary();
        _lua.OpenTableLibrary();
        _lua.OpenMathLibrary();
        _lua.OpenBasicLibrary();
        var redis = new LuaTable
        {
            ["call"] = new LuaFunction("call", (context, _) => new(context.Return(Call(context.Arguments)))),
            ["pcall"] = new LuaFunction("pcall", (context, _) => new(context.Return(CallSafely(context.Arguments)))),
            ["error_reply"] = new LuaFunction(
                "error_reply", (context, _) => new(context.Return(new LuaTable { ["err"] = context.GetArgument(0) }))),
            ["REDIS_VERSION"] = "7.4.0",
        };
        _lua.Environment["redis"] = redis;
        // Scripts are written for Lua 5.1, which redis-server has.
        _lua.Environment["unpack"] = _lua.Environment["table"].Read<LuaTable>()["unpack"];
    }

    /// <summary>Executes a command.</summary>
    public delegate object? RunCommand(string command, ReadOnlySpan<string> arguments);

    /// <summary>Whether a script is loaded.</summary>
    public bool Knows(string digest) => _loaded.ContainsKey(digest.ToLowerInvariant());

    /// <summary>Loads a script and returns its digest.</summary>
    /// <exception cref="RedisFailureException">It is invalid.</exception>
    public string Load(string text)
    {
#pragma warning disable CA5350 // SHA-1 is the name a server gives a script, not a defence.
        var digest = Convert.ToHexStringLower(SHA1.HashData(Encoding.Latin1.GetBytes(text)));
#pragma warning restore CA5350
        if (_loaded.ContainsKey(digest)) return digest;
        try
        {
            _loaded[digest] = _lua.Load(text, "@user_script");
            return digest;
        }
        catch (Exception error) when (error is LuaParseException or LuaCompileException)
        {
            throw new RedisFailureException($"ERR Error compiling script: {OneLine(error.Message)}");
        }
    }

    /// <summary>Forgets all scripts.</summary>
    public void Forget() => _loaded.Clear();

    /// <summary>Runs a script.</summary>
    /// <param name="digest">Its digest.</param>
    /// <param name="arguments">The number of keys, the keys, and the arguments.</param>
    /// <exception cref="RedisFailureException">It is not loaded, or failed. Its writes up to then stay.</exception>
    public object? Run(string digest, ReadOnlySpan<string> arguments)
    {
        if (!_loaded.TryGetValue(digest.ToLowerInvariant(), out var script))
            throw new RedisFailureException("NOSCRIPT No matching script. Please use EVAL.");
        var keys = int.Parse(arguments[0], CultureInfo.InvariantCulture);
        _lua.Environment["KEYS"] = List(arguments.Slice(1, keys));
        _lua.Environment["ARGV"] = List(arguments[(1 + keys)..]);
        try
        {
            // Nothing in a script waits.
            var results = _lua.RunAsync(script).AsTask().GetAwaiter().GetResult();
            return results == 0 ? null : Answer(_lua.Stack.AsSpan()[^results]);
        }
        catch (Exception error) when (error is not RedisFailureException)
        {
            throw new RedisFailureException(
                error.InnerException is RedisFailureException inner ? inner.Message : $"ERR {OneLine(error.Message)}");
        }
        finally
        {
            _lua.Stack.PopUntil(0);
        }
    }

    private static string OneLine(string text) => text.ReplaceLineEndings(" ");

    private static LuaTable List(ReadOnlySpan<string> texts)
    {
        var table = new LuaTable(texts.Length, 0);
        for (var i = 0; i < texts.Length; i++) table[i + 1] = texts[i];
        return table;
    }

    private LuaValue Call(ReadOnlySpan<LuaValue> arguments)
    {
        var texts = new string[arguments.Length - 1];
        for (var i = 0; i < texts.Length; i++) texts[i] = Text(arguments[i + 1]);
        return Value(_run(arguments[0].Read<string>(), texts));
    }

    private LuaValue CallSafely(ReadOnlySpan<LuaValue> arguments)
    {
        try
        {
            return Call(arguments);
        }
        catch (RedisFailureException failure)
        {
            return new LuaTable { ["err"] = failure.Message };
        }
    }

    private static string Text(LuaValue value) => value.Type switch
    {
        LuaValueType.String => value.Read<string>(),
        LuaValueType.Number => value.Read<double>().ToString("G17", CultureInfo.InvariantCulture),
        _ => throw new RedisFailureException("ERR Lua redis lib command arguments must be strings or integers"),
    };

    private static LuaValue Value(object? answer) => answer switch
    {
        null => false,
        string text => text,
        long number => number,
        RedisStatus status => new LuaTable { ["ok"] = status.Text },
        IReadOnlyList<object?> list => Table(list),
        _ => throw new ArgumentException($"{answer.GetType()} has no form in Lua.", nameof(answer)),
    };

    private static LuaTable Table(IReadOnlyList<object?> list)
    {
        var table = new LuaTable(list.Count, 0);
        for (var i = 0; i < list.Count; i++) table[i + 1] = Value(list[i]);
        return table;
    }

    private static object? Answer(LuaValue value)
    {
        switch (value.Type)
        {
            case LuaValueType.String: return value.Read<string>();
            case LuaValueType.Number: return (long)value.Read<double>();
            case LuaValueType.Boolean: return value.Read<bool>() ? 1L : null;
            case LuaValueType.Table:
                var table = value.Read<LuaTable>();
                if (table["err"].TryRead<string>(out var failure)) return new RedisFailure(failure);
                if (table["ok"].TryRead<string>(out var status)) return new RedisStatus(status);
                var list = new List<object?>();
                for (var i = 1; table[i] is { Type: not LuaValueType.Nil } single; i++) list.Add(Answer(single));
                return list;
            default: return null;
        }
    }
}
