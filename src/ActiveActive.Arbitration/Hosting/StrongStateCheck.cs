using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Refuses to start a silo with a strong state that would not survive serialization (G9).</summary>
internal sealed class StrongStateCheck(IOptions<GrainTypeOptions> grains, IStrongStateCodec codec) : IConfigurationValidator
{
    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        // An application's codec need not know the ledger, as long as the application has no transactions.
        var problems = grains.Value.Classes.Where(c => !c.IsAbstract && c != typeof(CoordinatorGrain)).SelectMany(Problems).ToArray();
        if (problems.Length > 0) throw new OrleansConfigurationException(string.Join(Environment.NewLine, problems));
    }

    private IEnumerable<string> Problems(Type grainClass) =>
        from state in StrongGrainClass.Read(grainClass)
        from problem in codec.Problems(StrongGrainClass.StateOf(state.Parameter))
        select $"{grainClass.FullName}, [StrongState(\"{state.Name}\")]: {problem}";
}
