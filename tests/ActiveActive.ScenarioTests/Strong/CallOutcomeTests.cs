using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>S5: a call reports "not applied" only if no part of it can have been applied, wherever it failed.</summary>
public sealed class CallOutcomeTests
{
    [Fact]
    public async Task Call_FailsAfterAPartOfItWasApplied_IsUnknownAndNotSentAgain()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        foreach (var act in new[] { "own", "strong", "ordinary" })
            foreach (var error in new[] { nameof(NotOwnerException), nameof(OwnerUnreachableException), nameof(SiteUnavailableException),
                nameof(OverloadedException) })
            {
                var failure = await Record.ExceptionAsync(() => ActAsync(world, act, error));

                Assert.Equal((act, error, nameof(OutcomeUnknownException), 1),
                    (act, error, failure?.GetType().Name, ActingGrain.Calls[$"{act}-{error}"]));
            }
    }

    [Theory]
    [InlineData(nameof(NotOwnerException), 2)] // followed once
    [InlineData(nameof(OverloadedException), 1)]
    public async Task Call_FailsBeforeAnythingWasApplied_SaysSo(string error, int calls)
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        foreach (var act in new[] { "nothing", "read" })
        {
            var failure = await Record.ExceptionAsync(() => ActAsync(world, act, error));

            Assert.Equal((act, error, calls), (act, failure?.GetType().Name, ActingGrain.Calls[$"{act}-{error}"]));
        }
    }

    private static Task ActAsync(StrongWorld world, string act, string error) =>
        world["a-1"].Grains.GetGrain<IActingGrain>($"{act}-{error}").ActAsync(act, error).WaitAsync(Limit);
}
