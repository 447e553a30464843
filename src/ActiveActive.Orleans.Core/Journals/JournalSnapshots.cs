using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Reflection;
using ActiveActive.Arbitration;
using Orleans.Storage;

namespace ActiveActive.Silo.Journals;

/// <summary>
/// Makes and reads snapshots. Orleans replays all events at each activation, so a snapshot is made and used only where that would give the
/// same state. Thread-safe.
/// </summary>
internal sealed partial class JournalSnapshots(IServiceProvider services, ILogger<JournalSnapshots> logger)
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly ConcurrentDictionary<Type, long> _codes = new();
    private readonly ConcurrentDictionary<Type, bool> _allowed = new();
    private readonly ConcurrentDictionary<Type, bool> _warned = new();

    /// <summary>Orleans' serializer keeps shared objects, and that of state classes keeps members without <c>[Id]</c>.</summary>
    private StorageForms[] Forms => field ??=
        [new(services, ActivatorUtilities.CreateInstance<OrleansGrainStorageSerializer>(services)), new(services, serializer: null)];

    /// <summary>Whether a class may have snapshots. If not, the reason is logged once.</summary>
    /// <param name="grain">The class.</param>
    /// <param name="ofEvents">The forms in which its events are stored.</param>
    public bool Allows<TView, TEvent>(Type grain, StorageForms ofEvents) => _allowed.GetOrAdd(grain, type =>
    {
        var obstacle = ofEvents.IsShapedByApplication<TEvent>() || ofEvents.IsShapedByApplication<TView>()
            ? "the application's serializer or converters may encrypt what a snapshot would show." : FindOtherEffects(type);
        if (obstacle is null) return true;
        LogNone(logger, type, obstacle);
        return false;
    });

    /// <returns>Null if there can be none, which is logged once for each class.</returns>
    public byte[]? Make<TView>(Type grain, TView view, long position, int maxBytes) where TView : class
    {
        string? obstacle = null;
        foreach (var forms in Forms)
        {
            try
            {
                var state = forms.Encode(view);
                var bytes = new JournalSnapshot(CodeOf(grain), position, state).Encode();
                if (bytes.Length > maxBytes) obstacle ??= $"its state has more than {maxBytes} bytes (Strong:MaxStateBytes).";
                else if (ObjectGraphs.FindDifference(view, forms.Decode<TView>(state)) is not { } member) return bytes;
                else obstacle ??= $"serializing its state changes {member}: give every member an [Id].";
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                obstacle ??= error.Message;
            }
        }

        if (_warned.TryAdd(grain, true)) LogNone(logger, grain, obstacle);
        return null;
    }

    /// <returns>Null if it is of no use. The events are still there.</returns>
    public (TView View, long Position)? Read<TView>(Type grain, ReadOnlyMemory<byte> stored)
    {
        try
        {
            return !stored.IsEmpty && JournalSnapshot.Decode(stored) is var snapshot && snapshot.Code == CodeOf(grain)
                ? (Forms[1].Decode<TView>(snapshot.State), snapshot.Position) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static string? FindOtherEffects(Type grain)
    {
        var own = new List<Type>();
        for (var type = grain; !OrleansRegistrations.IsOrleans(type.Assembly); type = type.BaseType!) own.Add(type);
        return own.SelectMany(type => type.GetMethods(Own)).Any(method => method.Name == "TransitionState")
            && own.SelectMany(type => type.GetFields(Own)).FirstOrDefault(f => !f.FieldType.IsAssignableTo(typeof(ILogger))) is { } field
                ? $"its TransitionState could use the field {field.Name}: move that code to Apply methods of the state." : null;
    }

    private static void AddUsed(Assembly assembly, HashSet<Assembly> found)
    {
        if (OrleansRegistrations.IsOrleans(assembly) || !found.Add(assembly)) return;
        foreach (var used in assembly.GetReferencedAssemblies())
        {
            try
            {
                if (used.Name!.Split('.')[0] is not ("System" or "Microsoft" or "netstandard")) AddUsed(Assembly.Load(used), found);
            }
            catch (IOException)
            {
                // What is not deployed applies no events.
            }
        }
    }

    private static IEnumerable<Type> PartsOf(Type type) => type.GenericTypeArguments.SelectMany(PartsOf).Append(type);

    /// <summary>Changes with any of the application's code that the class can reach.</summary>
    private long CodeOf(Type grain) => _codes.GetOrAdd(grain, static type =>
    {
        var used = new HashSet<Assembly>();
        foreach (var part in PartsOf(type)) AddUsed(part.Assembly, used);
        return (long)XxHash3.HashToUInt64([.. used.Select(a => a.ManifestModule.ModuleVersionId).Order().SelectMany(b => b.ToByteArray())]);
    });

    [LoggerMessage(1, LogLevel.Warning, "{Grain} gets no new snapshot, so its activations take longer with every event: {Reason}")]
    private static partial void LogNone(ILogger logger, Type grain, string? reason);
}
