using System.Collections.Concurrent;
using System.Reflection;
using System.Text.RegularExpressions;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;

namespace ActiveActive.WorldTests.Operators;

/// <summary>One run of a command in this process: what it writes, and where it is killed.</summary>
/// <param name="isKilledAt">Is asked before each write. From the first yes on, nothing of the run reaches a store or an arbiter.</param>
internal sealed class CommandRun(Func<string, bool>? isKilledAt = null)
{
    private static readonly AsyncLocal<CommandRun?> Running = new();

    public static CommandRun? Current => Running.Value;

    public ConcurrentQueue<string> Writes { get; } = [];

    public bool IsKilled { get; private set; }

    public int Code { get; private set; } = -1;

    public string Text { get; private set; } = "";

    /// <summary>Is awaited before each listing of an arbiter, with its prefix.</summary>
    public Func<IArbiter, string, Task> BeforeListing { get; set; } = (_, _) => Task.CompletedTask;

    public static T Watch<T>(object target, string address) => (T)Watched.Of(typeof(T), target, address, Current);

    public async Task<CommandRun> RunAsync(Func<TextWriter, Task<int>> command)
    {
        using var said = new StringWriter();
        Running.Value = this;
        try
        {
            Code = await Task.Run(() => command(TextWriter.Synchronized(said)));
        }
        catch (Exception) when (IsKilled)
        {
            // Whatever it makes of its death.
        }

        Text = said.ToString();
        return this;
    }

    public void BeforeWrite(string step)
    {
        lock (Writes)
            if (IsKilled = IsKilled || isKilledAt?.Invoke(step) == true)
                throw new InvalidOperationException("the process was killed");
        Writes.Enqueue(step);
    }
}

/// <summary>Takes every call for a write whose name does not say that it reads.</summary>
public partial class Watched : DispatchProxy
{
    private (object Target, string Address, CommandRun? Run) _of;

    internal static object Of(Type face, object target, string address, CommandRun? run)
    {
        if (run is null && face.IsInstanceOfType(target)) return target;
        var proxy = (Watched)Create(face, typeof(Watched));
        proxy._of = (target, address, run);
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        ArgumentNullException.ThrowIfNull(targetMethod);
        if (_of is (IArbiter arbiter, _, { } run) && targetMethod.Name == nameof(IArbiter.ListAsync))
            return ListAsync(arbiter, run, (string)args![0]!);
        if (!Reads().IsMatch(targetMethod.Name)) _of.Run?.BeforeWrite($"{_of.Address} {targetMethod.Name} {DetailOf(args!)}");
        var result = targetMethod.Invoke(_of.Target, BindingFlags.DoNotWrapExceptions, null, args, null);
        return targetMethod is { IsSpecialName: true, ReturnType.IsInterface: true }
            ? Of(targetMethod.ReturnType, result!, _of.Address, _of.Run) : result;
    }

    private static async Task<ArbiterRead> ListAsync(IArbiter arbiter, CommandRun run, string prefix)
    {
        await run.BeforeListing(arbiter, prefix);
        return await arbiter.ListAsync(prefix, default);
    }

    /// <summary>What tells one step from another of the same method.</summary>
    private static string DetailOf(object?[] arguments) => arguments switch
    {
        [ArbiterTransaction change, ..] => string.Join(' ', change.Writes.Select(write => write.Key + (
            write is { Key: OwnershipKeys.Authority, Kind: ArbiterWriteKind.Put } ? $" {Authority.Decode(write.Value.Span).State}" : ""))),
        [GroupId group, StoreRequest request, ..] => $"{group} {request.Kind}",
        [GroupId group, _, CellRequest request, ..] => $"{group} {request.GetType().Name}",
        [Register.Layout, string name, ..] => name,
        _ => "",
    };

    [GeneratedRegex("^(get_|Read(?!mit)|List|Is|Count|Describe|Save|Audit|Recognize|Ping|Dispose)")]
    private static partial Regex Reads();
}
