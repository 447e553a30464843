using ActiveActive.Arbitration;
using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>An export that was interrupted leaves the application paused, while every process is healthy.</summary>
internal sealed class ExportConcerns(IServiceProvider services) : IConcernSource
{
    /// <inheritdoc/>
    public IEnumerable<Concern> Read()
    {
        if (services.GetService<ISiloContext>()?.Export is { IsOn: true } pause && pause.Known != ExportPause.Unknown)
            yield return new(
                "ExportPause", "", "has paused the application for an export",
                "finish it with 'activeactive export', or add --cancel to let the application run", IsCurrent: true, TimeSpan.Zero);
    }
}
