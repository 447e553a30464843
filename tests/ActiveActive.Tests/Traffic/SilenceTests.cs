using ActiveActive.Traffic;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Traffic;

/// <summary>When a site's connections are dropped: any reply, and any pause of this process, counts in the site's favour.</summary>
public sealed class SilenceTests
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    private readonly FakeTimeProvider _clock = new();
    private readonly Silence _silence;

    public SilenceTests() => _silence = new Silence(Period, _clock);

    [Fact]
    public void Cluster_AnswersNothing_IsSilentFromTheFirstQuestionOn()
    {
        _clock.Advance(TimeSpan.FromMinutes(1));
        for (var asked = 0; asked < 10; asked++) Assert.Equal(asked * Period, AskAfterAPeriod());
    }

    [Fact]
    public void Cluster_AnswersLate_HasNotBeenSilentForAnyQuestionBefore()
    {
        for (var asked = 0; asked < 10; asked++) AskAfterAPeriod();
        var last = _silence.Ask();

        _silence.Break();
        Assert.Equal(TimeSpan.Zero, _silence.Until(last));
        Assert.Equal(TimeSpan.Zero, AskAfterAPeriod());
        Assert.Equal(TimeSpan.Zero, _silence.Until(last));
        Assert.Equal(Period, AskAfterAPeriod());
    }

    [Fact]
    public void Process_PausedBetweenQuestions_CountsAsOnePeriod()
    {
        AskAfterAPeriod();
        _clock.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(Period, AskAfterAPeriod());
        Assert.Equal(2 * Period, AskAfterAPeriod());
    }

    [Fact]
    public void Process_PausedAfterAQuestion_DoesNotCount()
    {
        AskAfterAPeriod();
        var asked = _silence.Ask();
        _clock.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(TimeSpan.Zero, _silence.Until(asked));
    }

    private TimeSpan AskAfterAPeriod()
    {
        _clock.Advance(Period);
        return _silence.Until(_silence.Ask());
    }
}
