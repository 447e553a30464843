namespace ActiveActive.Gateway.Application;

/// <summary>
/// Lends a request an HTTP/2 connection of its own. A body that the server reads slowly would use up the window of a shared one.
/// Thread-safe.
/// </summary>
/// <param name="create">Makes a handler. One that serves a request at a time has one connection.</param>
internal sealed class OwnConnections(Func<HttpMessageInvoker> create) : IDisposable
{
    private const int MostIdle = 32;

    private readonly Stack<HttpMessageInvoker> _idle = new();
    private bool _isDisposed;

    public Loan Take()
    {
        lock (_idle) return new(this, _idle.TryPop(out var idle) ? idle : create());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_idle)
        {
            _isDisposed = true;
            while (_idle.TryPop(out var idle)) idle.Dispose();
        }
    }

    private void Return(HttpMessageInvoker invoker)
    {
        lock (_idle)
            if (_isDisposed || _idle.Count == MostIdle) invoker.Dispose();
            else _idle.Push(invoker);
    }

    /// <summary>To be disposed once, when both bodies have ended.</summary>
    internal sealed class Loan(OwnConnections owner, HttpMessageInvoker invoker) : IDisposable
    {
        public HttpMessageInvoker Invoker => invoker;

        public void Dispose() => owner.Return(invoker);
    }
}
