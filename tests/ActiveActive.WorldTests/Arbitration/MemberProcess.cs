namespace ActiveActive.WorldTests.Arbitration;

/// <summary>A member of an arbiter that tests kill and start. One that exits by itself fails the next test that does either.</summary>
/// <param name="start">Starts its process.</param>
internal sealed class MemberProcess(Func<ChildProcess> start) : IAsyncDisposable
{
    private readonly List<ChildProcess> _lives = [];
    private bool _isWanted;

    /// <summary>Its latest process.</summary>
    public ChildProcess Process => _lives[^1];

    /// <summary>Does nothing if it has been started, and not killed since.</summary>
    public void Start()
    {
        RequireNoExit();
        if (!_isWanted) _lives.Add(start());
        _isWanted = true;
    }

    /// <summary>It stays away until <see cref="Start"/>.</summary>
    public Task KillAsync()
    {
        RequireNoExit();
        _isWanted = false;
        return Process.KillAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var life in _lives) await life.DisposeAsync();
    }

    private void RequireNoExit()
    {
        if (_isWanted && Process.HasExited) Assert.Fail($"a member exited by itself: {Process.Tail}");
    }
}
