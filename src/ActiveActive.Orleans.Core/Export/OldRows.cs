using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Metadata;

namespace ActiveActive.Silo.Export;

/// <summary>
/// Names the rows that the sites no longer read, and that plain Orleans would: a state that was cleared while its database was retired
/// has left no mark, and would come back. They are not deleted, since they may as well never have been imported. Thread-safe.
/// </summary>
internal sealed class OldRows(
    ExportRoutes routes, ProviderTables tables, SharedGrains shared, SiteProviders providers, Registrations registered, StoredKeys stored,
    GrainTypeResolver types, ProviderReader reader)
{
    private const string Remedy = "Export to an empty database, or import them first if they never were";

    private const string Unlisted = "cannot list them. If it was ever unregistered, states that were cleared meanwhile would come back: "
        + "export to an empty database. Otherwise nothing is lost";

    /// <summary>While the sites import, they read the same in such a row as plain Orleans will.</summary>
    private readonly (Type Class, ExportRoute Route)[] _states = shared.Options.Import != SharingImport.None ? [] :
    [
        .. from grain in shared.Classes
           from route in routes.Of(grain, types.GetGrainType(grain)).Values
           where route is { Row: not null, Successor: null }
           orderby route.Subject
           select (grain, route),
    ];

    /// <summary>One for each declared state, and a last for all others.</summary>
    public int Parts => shared.Options.Import == SharingImport.None ? _states.Length + 1 : 0;

    /// <returns>Null: a part has one page.</returns>
    public async Task<string?> NameAsync(ExportStep step, int part)
    {
        if (step.UsesProviders) return null;
        if (part < _states.Length) await NameDeclaredAsync(step, _states[part].Class, _states[part].Route);
        else NameUndeclared(step);
        return null;
    }

    private async Task NameDeclaredAsync(ExportStep step, Type grain, ExportRoute route)
    {
        var (type, row, subject) = (types.GetGrainType(grain), route.Row!, $"{route.Subject}, old rows");
        var unclaimed = new List<GrainId>();
        try
        {
            if (grain.ContainsGenericParameters) throw StoredKeys.Silent(grain.Name);
            await foreach (var key in stored.ListAsync(row.Storage, new(row.Provider, type, new(grain), row.Name), step.Stopping))
                if (new GrainId(type, IdSpan.Create(key.Key)) is var id && step.Find(tables.ClaimOf(row, id).Row)) unclaimed.Add(id);
        }
        catch (InvalidRequestException)
        {
            step.Leave(subject, grain.Name, $"{row.Place} {Unlisted}");
        }

        // A listing also has cleared rows, and those of classes with another kind of key. One that is unreadable counts.
        await step.ForEachAsync(unclaimed, async id =>
        {
            if (await reader.HasAsync(row.Type, row.Storage, new(row.Provider, row.Name, id, route.IsTransactional)) != false)
                step.Leave(subject, id, $"plain Orleans would read them from {row.Place}, but the sites have no such states. {Remedy}");
        });
    }

    /// <summary>Nobody knows the names under which to look for the states that a factory makes.</summary>
    private void NameUndeclared(ExportStep step)
    {
        if (!registered.Storage.Keys.Except(shared.Options.KeepProviders).Any(providers.IsDatabase)) return;
        foreach (var grain in shared.Classes.Where(grain => providers.SharedOf(grain).Any(state => state.Name == SiteProviders.Undeclared)))
            step.Leave($"{types.GetGrainType(grain)}, undeclared states, old rows", grain.Name, $"their provider {Unlisted}");
    }
}
