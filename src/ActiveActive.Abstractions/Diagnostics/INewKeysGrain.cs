using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>Lets a drill find out whether a site can start new grains of the application (S37). Any key.</summary>
[Alias("aa.INewKeysGrain")]
internal interface INewKeysGrain : IGrainWithIntegerKey
{
    /// <summary>The grain type.</summary>
    const string Type = "aa.new-keys";

    /// <summary>Looks for the old data of a random key in each imported state, as its grain would. It runs and writes nothing.</summary>
    [ReadOnly, Alias("Touch"), ResponseTimeout("00:00:45")]
    Task<NewKeys> TouchAsync();
}

/// <param name="Touched">How many states were tried.</param>
/// <param name="Refusals">Those that would be refused, each with the reason.</param>
[GenerateSerializer, Immutable, Alias("aa.NewKeys")]
internal sealed record NewKeys([property: Id(0)] int Touched, [property: Id(1)] string[] Refusals);
