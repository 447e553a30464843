using ActiveActive.Testing;
using ActiveActive.Tests.Views;
using Npgsql;

namespace ActiveActive.WorldTests.Postgres;

/// <summary>Views with both sites on PostgreSQL.</summary>
public sealed class PostgresViewTests(SharedPostgres postgres) : ViewConformance, IClassFixture<SharedPostgres>
{
    private readonly string _databases = $"d{Guid.NewGuid():n}";

    [Theory, InlineData("RETURN 1 / (seed - 3)"), InlineData("IF seed = 3 THEN RAISE 'division by zero'; END IF; RETURN seed")]
    public async Task Index_ThatRejectsARow_FailsNoWriteAndHoldsBackOnlyThatRow(string body)
    {
        await using var sites = await StartAsync();
        var parcels = new Parcels<ReplicatedParcel>();
        await parcels.AssertCurrentAsync(sites.A);
        await SqlAsync("a", $"CREATE FUNCTION aa_default.pick(seed int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN {body}; END $$");
        await SqlAsync("a", "CREATE INDEX picky ON aa_default.replicated_rows (aa_default.pick((state -> 'seed')::integer))");

        await parcels.PutAsync(sites.A, 3, 3);
        await Task.WhenAll(Enumerable.Range(4, 8).Select(key => parcels.PutAsync(sites.A, key, key)));

        await UntilAsync("SELECT count(*) = 8 FROM aa_default.replicated_view");
        await UntilAsync("SELECT trouble LIKE '%''3+a/%division by zero' FROM aa_default.views WHERE name = 'replicated'");
        await parcels.AssertCurrentAsync(sites.A);
        await Assert.ThrowsAsync<PostgresException>(() => SqlAsync("a", "DELETE FROM aa_default.replicated_view"));
        await SqlAsync("a", "DROP INDEX aa_default.picky");
        await UntilAsync("SELECT count(*) = 9 FROM aa_default.replicated_view");
        await parcels.AssertCurrentAsync(sites.A);

        Task UntilAsync(string holds) => Until.AnswerAsync(holds, () => SqlAsync("a", holds), answer => answer is true);
    }

    /// <summary>O9.</summary>
    [Fact]
    public async Task State_ThatCannotBeRead_IsNamedAndHoldsUpNoQuery()
    {
        await using var sites = await StartAsync();
        var parcels = new Parcels<StrongParcel>();
        await parcels.PutAsync(sites.A, 1, 1);
        await parcels.AssertCurrentAsync(sites.A);

        await SqlAsync(
            "a", "UPDATE aa_default.cell SET state = '{', place = place + 1 WHERE id IN (SELECT id FROM aa_default.strong_rows)");
        await parcels.PutAsync(sites.A, 2, 2);
        var page = await Parcels<StrongParcel>.ViewOf(sites.A).FindAsync<IParcel>(_ => true, new() { MaxStaleness = TimeSpan.Zero });

        Assert.Equal([Parcels<StrongParcel>.GrainOf(sites.A, 2)], page.Grains);
        Assert.Equal([Parcels<StrongParcel>.GrainOf(sites.A, 1)], page.Undecided);
    }

    protected override async Task ChooseStoresAsync(TwoSitesOptions options)
    {
        if (postgres.Server.Missing is { } reason) Assert.Skip(reason);
        foreach (var site in (string[])["a", "b"])
        {
            await postgres.Server.ExecuteAsync($"CREATE DATABASE {_databases}{site} OWNER tenant");
            options.Stores[site] = $"{postgres.Server.ConnectionString};Database={_databases}{site}";
        }
    }

    /// <summary>As after a restored snapshot: the view has its old rows.</summary>
    protected override Task LoseWritesAsync(TestSite site) =>
        SqlAsync(site.Id.Value, "UPDATE aa_default.identity SET incarnation = ''; UPDATE aa_default.mark SET life = ''");

    private Task<object?> SqlAsync(string site, string statements) => postgres.Server.ExecuteAsync(statements, _databases + site);
}
