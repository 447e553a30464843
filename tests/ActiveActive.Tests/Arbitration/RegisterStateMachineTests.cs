using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.LocalArbiter;
using ActiveActive.Protocol.Arbiter;
using DotNext.Net.Cluster.Consensus.Raft;

namespace ActiveActive.Tests.Arbitration;

/// <summary>The register of a member of the small Raft arbiter, on the library's log.</summary>
public sealed class RegisterStateMachineTests : IAsyncLifetime
{
    private readonly string _folder = TestFolder.Create();
    private RegisterStateMachine _register = null!;
    private MemberLog _log = null!;

    public async ValueTask InitializeAsync() => await OpenAsync();

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
    }

    /// <summary>
    /// S3: an isolated leader appended a command, and the next leader's entry overwrites it. The waiting caller must not take that entry's
    /// outcome for its own.
    /// </summary>
    [Fact]
    public async Task Command_ItsPlaceWasTakenByAnotherLeadersEntry_IsNotAcknowledged()
    {
        var (lost, kept) = (Put("mine"), Put("theirs"));
        var index = await _log.AppendAsync(new BinaryLogEntry { Content = lost.Entry, Term = 1, Context = lost }, Cancellation);
        await _log.AppendAsync(new BinaryLogEntry { Content = kept.Entry, Term = 2 }, index, Cancellation);
        await _log.CommitAsync(index, Cancellation);
        await _log.WaitForApplyAsync(index, Cancellation);

        Assert.Equal(1, _register.Revision.Value);
        Assert.False(lost.Task.IsCompletedSuccessfully, "a command was acknowledged that is not in the log");
    }

    [Fact]
    public async Task Command_Applied_IsAnsweredAndThereAfterARestart()
    {
        var command = Put("mine");
        var index = await _log.AppendAsync(new BinaryLogEntry { Content = command.Entry, Term = 1, Context = command }, Cancellation);
        // As releases before this one wrote it.
        await _log.AppendAsync(new BinaryLogEntry { Content = EmbeddedArbiterProtocol.Encode(Command("older")), Term = 1 }, Cancellation);
        await _log.CommitAsync(index + 1, Cancellation);
        await _log.WaitForApplyAsync(index + 1, Cancellation);
        Assert.Equal((true, 1L), (await command.Task) is var answer ? (answer.Committed, answer.Revision) : default);

        await _log.FlushAsync(Cancellation);
        await CloseAsync();
        await OpenAsync();
        Assert.Equal(2, _register.Revision.Value);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private static LoggedCommand Put(string key) => new(Command(key));

    private static EmbeddedArbiterCommand Command(string key) =>
        EmbeddedArbiterCommand.Of(ArbiterTransaction.Empty.Put(key, default, Encoding.UTF8.GetBytes("value")));

    private async Task OpenAsync()
    {
        _register = new RegisterStateMachine(new DirectoryInfo(Path.Combine(_folder, "register")), snapshotEvery: 1000);
        await _register.RestoreAsync(Cancellation);
        _log = new MemberLog(Path.Combine(_folder, "log"), _register);
        await _log.InitializeAsync(Cancellation);
    }

    private async Task CloseAsync()
    {
        await _log.DisposeAsync();
        await _register.DisposeAsync();
    }
}
