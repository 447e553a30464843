using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Metadata;

namespace ActiveActive.Silo.Export;

/// <summary>Knows which of the application's states its providers keep in one table, where equal keys mean one row. Thread-safe.</summary>
internal sealed class ProviderTables(
    ExportRoutes routes, TableTrial trial, SharedGrains shared, SiteProviders providers, StoredKeys stored, GrainTypeResolver types)
{
    private volatile Dictionary<string, StateTable> _tried = [];

    private ILookup<string, ClassState> ByName => field ??= shared.Classes.SelectMany(StatesOf).ToLookup(state => state.Row.Name);

    /// <summary>Finds the tables that are one, though nothing says so: one database under two names, or somebody else's provider.</summary>
    /// <returns>How many have turned out to be another.</returns>
    /// <exception cref="OutcomeUnknownException">A provider has failed; safe to repeat.</exception>
    public async Task<int> TryAsync(CancellationToken cancellationToken)
    {
        var same = new Dictionary<string, StateTable>();
        foreach (var named in ByName)
        {
            // A table whose keys are known goes first, so that it names the rows of those that are the same.
            var left = named.Where(IsInDoubt).OrderBy(state => state.Row.Table is null).DistinctBy(state => state.Table.Id).ToList();
            foreach (var writer in left.ToArray())
            {
                if (left.Count < 2 || !left.Contains(writer)) continue;
                foreach (var reader in await trial.FindReadersAsync(writer, [.. left.Where(one => one != writer)], cancellationToken))
                {
                    left.Remove(reader);
                    string[] merged = [reader.Table.Id, .. same.Where(pair => pair.Value.Id == reader.Table.Id).Select(pair => pair.Key)];
                    foreach (var table in merged) same[table] = writer.Table;
                }
            }
        }

        _tried = same;
        return same.Count;
    }

    public RowClaim ClaimOf(ProviderRow row, GrainId grain) => RowClaim.Of(TableOf(row, grain.Type), row, grain);

    /// <summary>The site-local states that would be in a grain's row, if their classes have a grain with that key.</summary>
    public IEnumerable<ClassState> SiteLocalIn(ProviderRow row, GrainId grain) => ByName[row.Name].Where(
        state => state.IsSiteLocal && TableOf(state.Row, state.Type).Id == TableOf(row, grain.Type).Id
            && state.Keys.Show($"{grain.Key}") is not null);

    private StateTable TableOf(ProviderRow row, GrainType type)
    {
        var table = row.TableOf(type);
        return _tried.GetValueOrDefault(table.Id, table);
    }

    /// <summary>Orleans' other providers have the grain's type in their keys.</summary>
    private bool IsInDoubt(ClassState state) => !state.Row.Type.ContainsGenericParameters
        && (stored.DatabaseOf(state.Row.Storage, state.Row.Provider) is not null
            || !OrleansRegistrations.IsOrleans(state.Row.Storage.GetType().Assembly));

    private IEnumerable<ClassState> StatesOf(Type grain)
    {
        var type = types.GetGrainType(grain);
        foreach (var route in routes.Of(grain, type).Values)
            if (route.Row is { } row) yield return new(type, new(grain), row);
        foreach (var state in DeclaredState.Of(grain).Except(providers.SharedOf(grain)))
            if (routes.To("", state.Provider, state.Name, state.Type).Row is { } row)
                yield return new(type, new(grain), row) { IsSiteLocal = true, IsTransactional = state.IsTransactional };
    }
}

/// <summary>One state of one grain class, in a database.</summary>
internal sealed record ClassState(GrainType Type, GrainKeys Keys, ProviderRow Row)
{
    public bool IsSiteLocal { get; init; }

    /// <summary>Whether a site-local one is in the record of Orleans' transactions.</summary>
    public bool IsTransactional { get; init; }

    public StateTable Table => Row.TableOf(Type);
}
