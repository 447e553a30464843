using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership;

internal sealed class ScriptedEvidence : ILivenessEvidence
{
    public bool AllAreDead { get; set; }

    public bool AllAnswer { get; set; } = true;

    public string Address => "ours";

    public bool HasStarted => true;

    public TimeSpan MemberTolerance => Stalls.Tolerance;

    public bool IsDead(string address) => AllAreDead;

    public bool Answers(SiteId site) => AllAnswer;
}
