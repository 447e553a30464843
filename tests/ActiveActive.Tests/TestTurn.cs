[assembly: AssemblyFixture(typeof(ActiveActive.Tests.TestTurn))]

namespace ActiveActive.Tests;

/// <summary>
/// Runs one test program at a time. <c>dotnet test</c> starts them all at once, and each saturates the CPU, so running together would be
/// no faster and would starve the real processes.
/// </summary>
public sealed class TestTurn : IAsyncLifetime
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Shared by the test programs of one build.</summary>
    private static readonly string File = Path.Combine(
        new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory)).Parent!.Parent!.FullName, "tests.turn");

    private FileStream? _turn;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        while (_turn is null)
            try
            {
                _turn = new FileStream(File, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException)
            {
                // Another process holds the lock; the system releases it when that process exits.
                await Task.Delay(Pause, TestContext.Current.CancellationToken);
            }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _turn?.DisposeAsync() ?? ValueTask.CompletedTask;
}
