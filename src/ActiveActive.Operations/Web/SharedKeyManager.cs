using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;

namespace ActiveActive.Operations.Web;

/// <summary>
/// ASP.NET's key manager, which also learns of other servers' keys and revocations. By itself it would look once a day. Thread-safe.
/// </summary>
internal sealed class SharedKeyManager : IKeyManager, IDisposable
{
    /// <summary>How often ASP.NET chooses its key anew. One that was put off so comes into use, and a successor is made in time.</summary>
    private static readonly TimeSpan ReloadInterval = TimeSpan.FromMinutes(1);

    private readonly Func<IKeyManager> _create;
    private readonly IKeyManager _inner;
    private readonly Func<IDataProtectionProvider> _provider;
    private readonly TimeProvider _time;
    private CancellationTokenSource _expiry = new();
    private long _reloadedAt;

    public SharedKeyManager(Func<IKeyManager> create, SharedKeyRing ring, Func<IDataProtectionProvider> provider, TimeProvider time)
    {
        _create = create;
        _inner = create();
        _provider = provider;
        _time = time;
        _reloadedAt = time.GetTimestamp();
        ring.Refreshed += OnRefreshed;
    }

    public IKey CreateNewKey(DateTimeOffset activationDate, DateTimeOffset expirationDate)
    {
        // A manager remembers its own keys as it has made them, but the ring may put this one off.
        var id = _create().CreateNewKey(activationDate, expirationDate).KeyId;
        Expire();
        return GetAllKeys().Single(key => key.KeyId == id);
    }

    public IReadOnlyCollection<IKey> GetAllKeys() => _inner.GetAllKeys();

    public CancellationToken GetCacheExpirationToken() => Volatile.Read(ref _expiry).Token;

    public void RevokeKey(Guid keyId, string? reason = null)
    {
        _inner.RevokeKey(keyId, reason);
        Expire();
    }

    public void RevokeAllKeys(DateTimeOffset revocationDate, string? reason = null)
    {
        _inner.RevokeAllKeys(revocationDate, reason);
        Expire();
    }

    public void Dispose() => _expiry.Dispose();

    private void Expire() => Interlocked.Exchange(ref _expiry, new()).Cancel();

    private void OnRefreshed(bool hasGrown)
    {
        if (!hasGrown && _time.GetElapsedTime(_reloadedAt) < ReloadInterval) return;
        _reloadedAt = _time.GetTimestamp();
        Expire();
        // ASP.NET reloads only when it is used, and gives that user the old ring.
        _provider().CreateProtector(nameof(SharedKeyManager)).Protect([]);
    }
}
