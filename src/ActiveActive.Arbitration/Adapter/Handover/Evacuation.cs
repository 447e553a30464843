using System.Collections.Concurrent;
using System.Threading.Channels;

namespace ActiveActive.Arbitration;

/// <summary>What the moves of a stopping silo's groups have in common. Thread-safe.</summary>
/// <param name="patience">How long grains may make no progress.</param>
/// <param name="share">See <see cref="StopStep"/>.</param>
/// <param name="beforeHandOver">Runs when a group's grains have saved.</param>
/// <param name="late">Cancelled when the silo waits for its grains no longer.</param>
internal sealed class Evacuation(TimeSpan patience, TimeSpan share, Func<HeldGroup, Task> beforeHandOver, CancellationToken late)
{
    private readonly ConcurrentDictionary<HeldGroup, bool> _tried = [];
    private readonly ConcurrentDictionary<GroupId, bool> _moving = [];

    /// <summary>One item for each group that is deactivating its grains.</summary>
    private readonly Channel<GroupId> _room = Channel.CreateBounded<GroupId>(4);

    private int _unsaved;

    public TimeSpan Patience => patience;

    /// <summary>A move and its lull must leave time for the grains that run here as guests, which save afterwards.</summary>
    public TimeSpan Limit => 1.5 * share;

    public TimeSpan Share => share;

    public CancellationToken Late => late;

    public int Unsaved => Volatile.Read(ref _unsaved);

    /// <summary>Each hold gets one move. If that fails, it leaves with the silo.</summary>
    public bool TryBegin(HeldGroup held) => _tried.TryAdd(held, true);

    public bool HasTried(HeldGroup held) => _tried.ContainsKey(held);

    /// <summary>Waits until few enough groups are deactivating their grains. Then it needs a <see cref="MakeRoom"/>.</summary>
    public async Task WaitForRoomAsync(GroupId group)
    {
        await _room.Writer.WriteAsync(group, CancellationToken.None).ConfigureAwait(false);
        if (!_moving.TryAdd(group, true)) _room.Reader.TryRead(out _);
    }

    /// <summary>The group's grains have left, but for slow ones. Safe to call again.</summary>
    public void MakeRoom(GroupId group)
    {
        if (_moving.TryRemove(group, out _)) _room.Reader.TryRead(out _);
    }

    public void Count(Deactivations grains) => Interlocked.Add(ref _unsaved, grains.Unsaved.Count);

    public Task OnDeactivatedAsync(HeldGroup held, Deactivations grains)
    {
        MakeRoom(held.Group);
        Count(grains);
        grains.Abandon();
        return beforeHandOver(held);
    }
}
