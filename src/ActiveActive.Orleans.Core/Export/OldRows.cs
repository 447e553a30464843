using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Metadata;

namespace ActiveActive.Silo.Export;

/// <summary>
/// Names the rows that the sites no longer read, and that plain Orleans would: a state that was cleared while its database was retired
/// has left no mark, and would come back. They are not deleted, since they may as well never have been imported. Thread-safe.
/// </summary>
internal sealed class OldRows(ExportRoutes routes, SharedGrains shared, StoredKeys stored, GrainTypeResolver types, ProviderReader reader)
{
    private const string Remedy = "Export to an empty database, or import them first if they never were";

    private static readonly MethodInfo Exists =
        typeof(OldRows).GetMethod(nameof(ExistsAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <summary>While the sites import, they read the same in such a row as plain Orleans will.</summary>
    private readonly (Type Class, ExportRoute Route)[] _states = shared.Options.Import != SharingImport.None ? [] :
    [
        .. from grain in shared.Classes
           from route in routes.Of(grain, types.GetGrainType(grain)).Values
           where route is { Row: not null, Successor: null }
           orderby route.Subject
           select (grain, route),
    ];

    public int States => _states.Length;

    /// <returns>Null: a state has one page.</returns>
    public async Task<string?> NameAsync(ExportStep step, int state)
    {
        if (step.UsesProviders) return null;
        var (grain, route) = _states[state];
        var (type, row, subject) = (types.GetGrainType(grain), route.Row!, $"{route.Subject}, old rows");
        var unclaimed = new List<GrainId>();
        try
        {
            if (grain.ContainsGenericParameters) throw StoredKeys.Silent(grain.Name);
            await foreach (var key in stored.ListAsync(row.Storage, new(row.Provider, type, new(grain), row.Name), step.Stopping))
                if (new GrainId(type, IdSpan.Create(key.Key)) is var id && step.Find(row, id)) unclaimed.Add(id);
        }
        catch (InvalidRequestException)
        {
            step.Leave(
                subject, grain.Name,
                $"{row.Place} cannot list them. If it was ever unregistered, states that were cleared meanwhile would come back: export "
                + "to an empty database. Otherwise nothing is lost");
        }

        // A listing also has cleared rows, and those of classes with another kind of key.
        await step.ForEachAsync(unclaimed, async id =>
        {
            if (await (Task<bool>)Exists.MakeGenericMethod(row.Type).Invoke(this, [route, id])!)
                step.Leave(subject, id, $"plain Orleans would read them from {row.Place}, but the sites have no such states. {Remedy}");
        });
        return null;
    }

    private async Task<bool> ExistsAsync<T>(ExportRoute route, GrainId grain)
    {
        var row = route.Row!;
        try
        {
            return await reader.ReadAsync<T>(row.Storage, new(row.Provider, row.Name, grain, route.IsTransactional)) is not null;
        }
        catch (SiteUnavailableException)
        {
            return true; // it was listed, so it may only be unreadable
        }
    }
}
