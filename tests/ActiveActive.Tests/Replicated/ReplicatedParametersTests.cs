using System.Diagnostics.CodeAnalysis;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;

namespace ActiveActive.Tests.Replicated;

/// <summary>A silo refuses to start with an invalid replicated grain class, and says what to change.</summary>
[SuppressMessage("Performance", "CA1812", Justification = "The grain classes are looked at, never made.")]
public sealed class ReplicatedParametersTests
{
    [Theory]
    [InlineData(typeof(Right), null)]
    [InlineData(typeof(WithoutAttribute), "add the attribute")]
    [InlineData(typeof(OfNoMergeableType), "make it an IReplicatedState<String>")]
    [InlineData(typeof(OfNoName), "'A name' is not a valid name")]
    [InlineData(typeof(OfOneName), "give each its own name")]
    [InlineData(typeof(OfManyActivations), "[StatelessWorker]")]
    [InlineData(typeof(OfNoSchema), "below 1")]
    public void Problems_OfAGrainClass_NameTheRemedy(Type grainClass, string? expected)
    {
        var problems = ReplicatedParameters.Problems(grainClass);

        if (expected is null) Assert.Empty(problems);
        else Assert.Contains(expected, Assert.Single(problems), StringComparison.Ordinal);
    }

    private sealed class Right(
        [ReplicatedState("one")] IReplicatedState<GrowOnlyCounter> one,
        [ReplicatedState("two", Schema = 2)] IReplicatedState<GrowOnlyCounter> two)
    {
        public object Used { get; } = (one, two);
    }

    private sealed class WithoutAttribute(IReplicatedState<GrowOnlyCounter> state)
    {
        public object Used { get; } = state;
    }

    private sealed class OfNoMergeableType([ReplicatedState("state")] string state)
    {
        public object Used { get; } = state;
    }

    private sealed class OfNoName([ReplicatedState("A name")] IReplicatedState<GrowOnlyCounter> state)
    {
        public object Used { get; } = state;
    }

    private sealed class OfOneName(
        [ReplicatedState("state")] IReplicatedState<GrowOnlyCounter> state,
        [ReplicatedState("state")] IReplicatedState<GrowOnlyCounter> other)
    {
        public object Used { get; } = (state, other);
    }

    [StatelessWorker]
    private sealed class OfManyActivations([ReplicatedState("state")] IReplicatedState<GrowOnlyCounter> state)
    {
        public object Used { get; } = state;
    }

    private sealed class OfNoSchema([ReplicatedState("state", Schema = 0)] IReplicatedState<GrowOnlyCounter> state)
    {
        public object Used { get; } = state;
    }
}
