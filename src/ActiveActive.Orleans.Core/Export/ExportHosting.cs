using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Microsoft.AspNetCore.Mvc;

namespace ActiveActive.Silo.Export;

/// <summary><c>/export</c> on the operations listener, for <c>operator export</c>; requires the key.</summary>
internal static class ExportHosting
{
    /// <summary>Fifty million disputed rows of one state.</summary>
    private const long MostRequestBytes = 1L << 30;

    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<ExportDesk>(Compose).AddSingleton(new OperatorsPage(Map));

    /// <summary>Its parts are no services: they cannot be made in a silo without strong state.</summary>
    private static ExportDesk Compose(IServiceProvider services)
    {
        if (services.GetService<IOwnership>() is null)
            throw new ConflictException("an export pauses the application through the arbiter, and this silo has none: set Arbiter:Kind.");
        var routes = Make<ExportRoutes>();
        var trial = Make<TableTrial>();
        var tables = Make<ProviderTables>(routes, trial);
        var writer = Make<ProviderWriter>(tables, trial);
        var (replicated, reminders) = (Make<ReplicatedExport>(routes, writer), Make<ReminderExport>(routes));
        var strong = Make<StrongExport>(routes, writer, replicated, reminders, Make<StreamExport>(routes, writer));
        return Make<ExportDesk>(
            strong, replicated, reminders, Make<SiteLeftovers>(routes), Make<OldRows>(routes, tables), tables, Make<WrittenParts>(),
            Make<SurveyedRows>());

        T Make<T>(params object[] parts) => ActivatorUtilities.CreateInstance<T>(services, parts);
    }

    private static void Map(IEndpointRouteBuilder pages)
    {
        // Resolved behind the filter, which tells the caller why there is no desk.
        var (export, services) = (pages.MapGroup("/export").AddEndpointFilter(ImportPages.TellFailureAsync), pages.ServiceProvider);
        export.MapGet("", () => Desk().Describe());
        export.MapPut("/pause/{stage}", (string stage, CancellationToken stop) => Desk().PauseAsync(stage, stop));
        export.MapPost("/trial", (CancellationToken stop) => Desk().TryTablesAsync(stop));
        export.MapPost("/sweep", (CancellationToken stop) => Desk().SweepAsync(stop));
        export.MapPost(
                "/{pass}/{kind}/{part:int}",
                (string pass, string kind, int part, string? after, bool partial, [FromBody] HashSet<ulong> rows, CancellationToken stop) =>
                    Desk().StepAsync(pass, kind, part, after, rows, partial, stop))
            .WithMetadata(new RequestSizeLimitAttribute(MostRequestBytes));

        ExportDesk Desk() => services.GetRequiredService<ExportDesk>();
    }
}
