using ActiveActive.Crdts;
using ActiveActive.Replication;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime;
using Stamped = ActiveActive.Crdts.Fields<
    ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>, ActiveActive.Crdts.GrowOnlyCounter>;
using Words = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Replication;

/// <summary>A grain of which two versions exist: the second counts stamps beside the letters.</summary>
[Alias("test.ILetters")]
public interface ILettersGrain : IGrainWithStringKey
{
    [Alias("Add")]
    Task Add(string letter);

    /// <summary>Known to the second version only.</summary>
    [Alias("Stamp")]
    Task Stamp();

    [Alias("Read")]
    Task<string> Read();
}

/// <summary>The grain's type in silos that run this version; other silos ignore the class.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class LettersVersionAttribute(int version) : Attribute, IGrainTypeProviderAttribute
{
    public const string Setting = "Test:LettersVersion";
    public const string Type = "test.letters";

    public GrainType GetGrainType(IServiceProvider services, Type type)
    {
        var running = services.GetRequiredService<IConfiguration>().GetValue(Setting, 1);
        return GrainType.Create(running == version ? Type : $"{Type}-unused-{version}");
    }
}

[LettersVersion(1)]
internal sealed class OlderLettersGrain([ReplicatedState("letters")] IReplicatedState<Words> letters) : Grain, ILettersGrain
{
    public Task Add(string letter) => letters.ApplyAsync((words, m) => words.Add(m, letter));

    public Task Stamp() => throw new NotSupportedException("this version has no stamps.");

    public Task<string> Read() => Task.FromResult(string.Concat(letters.Value.Items));
}

[LettersVersion(2)]
internal sealed class NewerLettersGrain([ReplicatedState("letters", Schema = 2)] IReplicatedState<Stamped> letters) : Grain, ILettersGrain
{
    public Task Add(string letter) => letters.ApplyAsync((state, m) => Stamped.OfFirst(state.First.Add(m, letter)));

    public Task Stamp() => letters.ApplyAsync((state, m) => Stamped.OfSecond(state.Second.Increment(m)));

    public Task<string> Read() => Task.FromResult($"{string.Concat(letters.Value.First.Items)}{letters.Value.Second.Count}");
}
