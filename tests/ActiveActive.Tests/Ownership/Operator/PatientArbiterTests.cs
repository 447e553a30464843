using ActiveActive.Arbitration;
using ActiveActive.Operator.Ownership;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Tests.Ownership.Operator;

/// <summary>S2: waiting for a leader neither hides an unknown outcome nor goes on for ever.</summary>
public sealed class PatientArbiterTests : OperatorTests
{
    [Theory]
    [InlineData(ArbiterFault.Refuse, ArbiterCommitStatus.Committed, 2)]
    [InlineData(ArbiterFault.LoseAnswer, ArbiterCommitStatus.Unknown, 1)]
    [InlineData(ArbiterFault.ApplyLate, ArbiterCommitStatus.Unknown, 1)]
    public async Task Commit_SuffersAFault_IsSentAgainOnlyIfRefused(ArbiterFault fault, ArbiterCommitStatus status, int sent)
    {
        var calls = 0;
        Arbiter.OnCall = _ => ++calls == 1 ? fault : ArbiterFault.None;
        using var patient = new PatientArbiter(Arbiter, PatientArbiter.DefaultPatience, Time);

        var commit = await PassAsync(patient.CommitAsync(ArbiterTransaction.Empty.Put("key", default, new byte[] { 1 }), Stop));

        Assert.Equal((status, sent), (commit.Status, calls));
    }

    [Fact]
    public async Task Read_NoLeaderComes_FailsOnceThePatienceIsOver()
    {
        Arbiter.OnCall = _ => ArbiterFault.Refuse;
        using var patient = new PatientArbiter(Arbiter, PatientArbiter.DefaultPatience, Time);
        var began = Time.GetTimestamp();

        var read = await PassAsync(patient.ReadAsync(["key"], Stop));

        Assert.Equal((false, "injected"), (read.IsAvailable, read.Reason));
        Assert.InRange(Time.GetElapsedTime(began), PatientArbiter.DefaultPatience, TimeSpan.MaxValue);
    }
}
