namespace ActiveActive.WorldTests.Arbitration;

/// <summary>
/// A member of an arbiter with the supervisor that it needs: one of the embedded arbiter aborts when it is sent a snapshot, which may be
/// long after the test that made it lag.
/// </summary>
/// <param name="start">Starts its process.</param>
internal sealed class SupervisedMember(Func<ChildProcess> start) : IAsyncDisposable
{
    private const int Aborted = 128 + 6;

    private readonly Lock _gate = new();
    private readonly List<ChildProcess> _lives = [];
    private Task _supervising = Task.CompletedTask;
    private bool _isWanted;

    /// <summary>Its latest process.</summary>
    public ChildProcess Process
    {
        get
        {
            lock (_gate) return _lives[^1];
        }
    }

    /// <summary>Does nothing if it has been started, and not killed since.</summary>
    public void Start()
    {
        lock (_gate)
        {
            if (_isWanted) return;
            _isWanted = true;
            _lives.Add(start());
        }

        _supervising = SuperviseAsync();
    }

    /// <summary>It stays away until <see cref="Start"/>.</summary>
    public async Task KillAsync()
    {
        lock (_gate) _isWanted = false;
        await Process.KillAsync();
        await _supervising;
    }

    public async ValueTask DisposeAsync()
    {
        if (_lives.Count > 0) await KillAsync();
        foreach (var life in _lives) await life.DisposeAsync();
    }

    private async Task SuperviseAsync()
    {
        while (await Process.WaitForExitAsync() == Aborted)
            lock (_gate)
            {
                if (!_isWanted) return;
                _lives.Add(start());
            }
    }
}
