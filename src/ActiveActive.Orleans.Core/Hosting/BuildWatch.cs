using System.Diagnostics;

namespace ActiveActive.Silo;

/// <summary>
/// Waits for the event that a builder raises when it is built, as <c>dotnet ef</c> does. Its only other hook would replace the
/// application's choice of container.
/// </summary>
internal sealed class BuildWatch : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private readonly IDictionary<object, object> _properties;
    private readonly Action _last;
    private readonly IDisposable _subscription;

    private BuildWatch(IHostApplicationBuilder builder, Action last)
    {
        _properties = builder.Properties;
        _last = last;
        _subscription = DiagnosticListener.AllListeners.Subscribe(this);
    }

    /// <summary>Runs an action once the application has registered all that it will.</summary>
    public static void Add(IHostApplicationBuilder builder, Action last) => _ = new BuildWatch(builder, last);

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting") value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is not { Key: "HostBuilding", Value: IHostBuilder built } || built.Properties != _properties) return;
        _subscription.Dispose();
        _last();
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }
}
