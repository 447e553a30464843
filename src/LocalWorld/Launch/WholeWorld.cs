using ActiveActive.Drills.Runs;
using ActiveActive.LocalWorld.Demo;
using ActiveActive.LocalWorld.Demo.Calls;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>
/// Reports what a ready world still lacks. Until it is whole, a site forwards or refuses some calls, and they may rightly go to the other
/// site.
/// </summary>
internal static class WholeWorld
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>What is missing; null when nothing is.</summary>
    /// <exception cref="StepFailedException">No gateway can tell.</exception>
    public static async Task<string?> MissingAsync(OperatorClient admin, CancellationToken cancellationToken) => MissingParts.First(
        await admin.WorldAsync(cancellationToken), await admin.ReplicationAsync(cancellationToken), await admin.OwnershipAsync(cancellationToken));

    /// <summary>Completes when nothing is missing.</summary>
    /// <param name="admin">Any of the world's operators.</param>
    /// <param name="missing">Receives what is missing, until nothing is.</param>
    /// <param name="time">Paces the polling.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task WaitAsync(OperatorClient admin, Action<string> missing, TimeProvider time, CancellationToken cancellationToken)
    {
        while (await LookAsync(admin, cancellationToken) is { } trouble)
        {
            missing(trouble);
            await Task.Delay(Pause, time, cancellationToken);
        }
    }

    private static async Task<string?> LookAsync(OperatorClient admin, CancellationToken cancellationToken)
    {
        try
        {
            return await MissingAsync(admin, cancellationToken);
        }
        catch (StepFailedException error)
        {
            return error.Message;
        }
    }
}
