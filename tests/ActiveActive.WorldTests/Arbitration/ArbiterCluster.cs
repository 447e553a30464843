using System.Collections.Concurrent;
using System.Net.Sockets;
using ActiveActive.Arbitration;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Arbitration;

/// <summary>Three members of an arbiter as processes on this machine, in a folder of their own.</summary>
public abstract class ArbiterCluster : IAsyncLifetime
{
    private readonly ConcurrentBag<IDisposable> _clients = [];
    private MemberProcess[] _members = [];

    /// <summary>Why there is no cluster; null when there is one.</summary>
    public string? Missing { get; protected set; }

    protected string Folder { get; } = TestFolder.Create();

    /// <summary>The client timeout; long, because without cuts a late reply is still valid.</summary>
    protected virtual TimeSpan Patience => TimeSpan.FromSeconds(10);

    protected HttpClient Http { get; } = new() { Timeout = TimeSpan.FromSeconds(2) };

    public async ValueTask InitializeAsync()
    {
        Missing = await PrepareAsync();
        if (Missing is not null) return;
        _members = [.. Enumerable.Range(0, 3).Select(i => new MemberProcess(() => StartProcess(i, Path.Combine(Folder, $"{i}.log"))))];
        foreach (var member in _members) member.Start();
        await WaitUntilItAnswersAsync("start");
    }

    /// <summary>A client of all members.</summary>
    public IArbiter Connect()
    {
        if (Missing is not null) Assert.Skip(Missing);
        var client = CreateClient();
        _clients.Add((IDisposable)client);
        return client;
    }

    public void Start(int member) => _members[member].Start();

    public Task KillAsync(int member) => _members[member].KillAsync();

    /// <summary>The last lines of what the members wrote, for a failure message.</summary>
    public string Tails => string.Join("\n---\n", _members.Select(m => m.Process.Tail));

    /// <summary>Suspends or resumes a member.</summary>
    public void Pause(int member, bool isPaused) =>
        Posix.Signal(_members[member].Process.Pid, isPaused ? PosixSignal.Stop : PosixSignal.Continue);

    /// <summary>Starts the members an earlier test left ended, and waits until each of the three follows a leader or leads.</summary>
    public async Task MakeWholeAsync()
    {
        if (Missing is not null) return;
        foreach (var member in _members) member.Start();
        await WhenCaughtUpAsync("all members to have a leader", async () =>
        {
            for (var i = 0; i < _members.Length; i++)
                if (!await AskAsync(i, HasLeaderAsync)) return $"member {i} has none: {_members[i].Process.Tail}";
            return null;
        });
        await WaitUntilItAnswersAsync("all members have a leader");
    }

    /// <summary>Waits for something that needs every member to have caught up.</summary>
    /// <remarks>The log moves on ever more rarely, so that a slow member is not outrun.</remarks>
    public Task WhenCaughtUpAsync(string what, Func<Task<string?>> check)
    {
        var (started, due) = (TimeProvider.System.GetTimestamp(), TimeSpan.FromSeconds(10));
        return Until.HoldsAsync(what, async () =>
        {
            var trouble = await check();
            if (trouble is null || TimeProvider.System.GetElapsedTime(started) < due) return trouble;
            due *= 2;
            await MoveLogOnAsync();
            return trouble;
        });
    }

    /// <summary>Waits until a majority answers.</summary>
    public async Task WaitUntilItAnswersAsync(string phase)
    {
        var arbiter = Connect();
        var started = TimeProvider.System.GetTimestamp();
        string reason;
        do
        {
            var read = await arbiter.ReadAsync(["probe"], CancellationToken.None);
            if (read.IsAvailable) return;
            reason = read.Reason;
        }
        while (TimeProvider.System.GetElapsedTime(started) < LastResort.Limit);
        Assert.Fail($"phase '{phase}': expected an answering arbiter within 60 s, last answer: {reason}. {Tails}");
    }

    /// <summary>The member that leads; waits for one.</summary>
    /// <param name="except">One that may still believe that it leads, and is not asked.</param>
    public async Task<int> LeaderAsync(int except = -1)
    {
        await WaitUntilItAnswersAsync("find the leader");
        var started = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(started) < LastResort.Limit)
            for (var i = 0; i < _members.Length; i++)
                if (i != except && await AskAsync(i, LeadsAsync)) return i;
        Assert.Fail("phase 'find the leader': expected a member to say it leads within 30 s, none did");
        return -1;
    }

    private async Task<bool> AskAsync(int member, Func<int, Task<bool>> question)
    {
        try
        {
            return !_members[member].Process.HasExited && await question(member);
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or OperationCanceledException)
        {
            return false; // still starting
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients) client.Dispose();
        foreach (var member in _members) await member.DisposeAsync();
        Http.Dispose();
        await ReleaseAsync();
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Chooses ports and files; returns the reason why the cluster cannot run here, or null.</summary>
    protected abstract Task<string?> PrepareAsync();

    /// <summary>Gives back what <see cref="PrepareAsync"/> took, once all members have ended.</summary>
    protected virtual ValueTask ReleaseAsync() => ValueTask.CompletedTask;

    /// <summary>Stands in for the calls of silos, if a member needs them to catch up.</summary>
    protected virtual Task MoveLogOnAsync() => Task.CompletedTask;

    protected abstract IArbiter CreateClient();

    protected abstract Task<bool> LeadsAsync(int member);

    protected abstract Task<bool> HasLeaderAsync(int member);

    private protected abstract ChildProcess StartProcess(int member, string logFile);
}
