using ActiveActive.Store;
using CsCheck;

namespace ActiveActive.Tests.Store;

/// <summary>A hung or refusing store is detected from its writes, and nothing weaker takes a site out.</summary>
public sealed class StoreJudgeTests
{
    private readonly StoreJudge _judge = new();

    /// <summary>Two seconds, with the time between two looks.</summary>
    [Fact]
    public void Store_AnswersNothing_IsSilentWithinTwoSeconds()
    {
        var looks = 0;
        while (_judge.Fault == StoreFault.None)
        {
            looks++;
            _judge.Look(Waiting);
            Assert.True(_judge.WantsTrial, "another write may be answered beside the one that waits");
        }

        Assert.Equal((StoreFault.Silent, StoreJudge.SilentLooks), (_judge.Fault, looks));
        Assert.InRange(looks * StoreWatch.LookEvery, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2));
    }

    /// <summary>A script that takes long, or a reader that has a Garnet thread to itself.</summary>
    [Fact]
    public void Command_IsSlowBesideOthers_IsNoSilence()
    {
        for (var look = 0; look < 1_000; look++)
        {
            // With no other writes, the slow command raises a doubt, which the trial write resolves.
            _judge.Look(look % 2 == 0 ? Waiting : new(Answered: 1, Refused: 0, Unanswered: 1, StoreTrial.Taken));
            Assert.Equal(StoreFault.None, _judge.Fault);
        }
    }

    /// <summary>One call may be refused for a reason of its own.</summary>
    [Fact]
    public void Call_IsRefusedAndTrialsAreTaken_StoreIsWell()
    {
        for (var look = 0; look < 1_000; look++)
        {
            _judge.Look(new(Answered: 1, Refused: 1, Unanswered: 0, look == 0 ? StoreTrial.None : StoreTrial.Taken));
            Assert.Equal((StoreFault.None, true), (_judge.Fault, _judge.WantsTrial));
        }
    }

    [Fact]
    public void Trials_AreRefused_StoreRefuses()
    {
        _judge.Look(Refused);
        Assert.Equal(StoreFault.None, _judge.Fault);

        _judge.Look(Refused);

        Assert.Equal(StoreFault.Refuses, _judge.Fault);
    }

    [Fact]
    public void Store_IsNotWrittenTo_GetsATrialNowAndThen()
    {
        _judge.Look(Taken);
        var looks = 1;
        while (!_judge.WantsTrial)
        {
            looks++;
            Assert.False(_judge.Look(default));
        }

        Assert.Equal(StoreJudge.IdleLooks + 1, looks);
    }

    /// <summary>A store that stalls every few seconds keeps its site out for longer each time, up to half a minute.</summary>
    [Fact]
    public void Store_FailsAgainAndAgain_ComesBackLater()
    {
        var trials = new List<int>();
        for (var time = 0; time < 8; time++)
        {
            while (_judge.Fault == StoreFault.None) _judge.Look(Waiting);
            trials.Add(TrialsUntilWell());
        }

        Assert.Equal([4, 8, 16, 32, 64, 128, 128, 128], trials);
        for (var look = 0; look < StoreJudge.ForgivingLooks; look++) _judge.Look(Taken);
        while (_judge.Fault == StoreFault.None) _judge.Look(Waiting);
        Assert.Equal(StoreJudge.TakenTrials, TrialsUntilWell());
    }

    [Fact]
    public void Store_WhateverIsSeen_ChangesOnlyWithCause() => Gen.Int[0, 5].Array[1, 200].Seeded().Sample(looks =>
        Assert.Null(Check(looks, (judge, look) => judge.Look(look))));

    /// <summary>The check above catches a judge that mistakes idleness for silence, and one that accepts any reply.</summary>
    [Fact]
    public void Check_OfAWrongJudge_Complains()
    {
        int[] idle = [.. Enumerable.Repeat(4, 2 * StoreJudge.SilentLooks)];
        Assert.NotNull(Check(idle, (judge, look) => judge.Look(look with { Unanswered = 1 })));
        int[] full = [2, 2, .. Enumerable.Repeat(5, 2 * StoreJudge.TakenTrials)];
        Assert.NotNull(Check(full, (judge, look) => judge.Look(look.Trial == StoreTrial.None && look.Answered > 0
            ? look with { Trial = StoreTrial.Taken } : look)));
    }

    private static StoreLook Waiting => new(Answered: 0, Refused: 0, Unanswered: 1, StoreTrial.None);

    private static StoreLook Refused => new(Answered: 1, Refused: 1, Unanswered: 0, StoreTrial.Refused);

    private static StoreLook Taken => new(Answered: 1, Refused: 0, Unanswered: 0, StoreTrial.Taken);

    /// <summary>Replays events to a judge. Returns its first unjustified change of verdict, or null.</summary>
    private static string? Check(int[] looks, Func<StoreJudge, StoreLook, bool> tell)
    {
        var judge = new StoreJudge();
        var (silent, refused, taken) = (0, 0, 0);
        foreach (var kind in looks)
        {
            var look = kind switch
            {
                0 or 1 => Waiting,
                2 => Refused,
                3 => Taken,
                4 => default,
                _ => new(Answered: 3, Refused: 0, Unanswered: 1, StoreTrial.None),
            };
            silent = look.Answered > 0 ? 0 : look.Unanswered > 0 ? silent + 1 : silent;
            (refused, taken) = look.Trial switch
            {
                StoreTrial.Refused => (refused + 1, 0),
                StoreTrial.Taken => (0, silent > 0 ? 0 : taken + 1),
                _ => (refused, silent > 0 ? 0 : taken),
            };
            var before = judge.Fault;
            if (tell(judge, look) != (before != judge.Fault)) return "it did not say whether its verdict changed";
            if (judge.Fault == before) continue;
            if (judge.Fault == StoreFault.Silent && silent < StoreJudge.SilentLooks) return $"silent after {silent} looks";
            if (judge.Fault == StoreFault.Refuses && refused < StoreJudge.RefusedTrials) return $"refuses after {refused} trials";
            if (judge.Fault == StoreFault.None && taken < StoreJudge.TakenTrials) return $"well after {taken} trials";
        }

        return null;
    }

    private int TrialsUntilWell()
    {
        var trials = 0;
        for (; _judge.Fault != StoreFault.None; trials++)
        {
            Assert.Equal(trials >= StoreJudge.TakenTrials, _judge.Fault == StoreFault.Returns);
            Assert.True(_judge.WantsTrial);
            _judge.Look(Taken);
        }

        return trials;
    }
}
