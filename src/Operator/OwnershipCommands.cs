using System.CommandLine;
using System.Security.Cryptography;
using ActiveActive.Arbitration;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using ActiveActive.Operator.Backup;
using ActiveActive.Operator.Ownership;
using ActiveActive.Operator.Stores;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Store;
using Spectre.Console;

namespace ActiveActive.Operator;

/// <summary>
/// Shows the ownership records of strong state, and changes them as only an operator may. It talks to the arbiter and the stores directly,
/// so it works when silos and gateways are down.
/// </summary>
internal sealed class OwnershipCommands
{
    public const string RepairArbiter = "repair-arbiter";

    private readonly CommonOptions _common;
    private readonly Option<string?> _arbiter = new(
        "--arbiter")
    {
        Description = "all arbiter members (default: the local world's)", HelpName = "URL,URL,URL",
        Recursive = true
    };
    private readonly Option<string?> _kind = new(
        "--arbiter-kind")
    {
        Description = "etcd, embedded with the key of --key-file, or a provider's name (default: the local world's, else etcd)",
        HelpName = "KIND", Recursive = true
    };
    private readonly Option<string?> _prefix = new(
        "--arbiter-prefix")
    {
        Description = "etcd key prefix", HelpName = "TEXT", Recursive = true,
        DefaultValueFactory = _ => new EtcdArbiterOptions().KeyPrefix
    };
    private readonly Option<string?> _authority = new(
        "--arbiter-authority")
    {
        Description = "PEM file of the CA that issued the members' certificates", HelpName = "FILE",
        Recursive = true
    };
    private readonly Option<string?> _certificate = new("--arbiter-certificate")
    { Description = "PEM file of the client certificate", HelpName = "FILE", Recursive = true };
    private readonly Option<string?> _privateKey = new("--arbiter-private-key")
    { Description = "PEM file of its private key", HelpName = "FILE", Recursive = true };
    private readonly Option<string?> _user = new("--arbiter-user")
    { Description = "etcd user name", HelpName = "NAME", Recursive = true };
    private readonly Option<string?> _password = new("--arbiter-password-file")
    { Description = "file with the user's password", HelpName = "FILE", Recursive = true };
    private readonly Option<string[]> _stores = new(
        "--store")
    {
        Description = "a site's store, SITE=CONNECTION, SITE=@FILE or SITE=$VARIABLE; further ones as SITE/1=… "
            + "(default: the local world's)",
        HelpName = "SITE=CONNECTION", Recursive = true, DefaultValueFactory = _ => []
    };
    private readonly Option<string[]> _providers = new("--provider")
    { Description = "assembly with a provider of another kind of store or arbiter", HelpName = "FILE", Recursive = true };
    private readonly Option<string?> _service = new("--service-id")
    {
        Description = "service id (default: the backup's or the arbiter's, else env Silo__ServiceId, the local world's, or 'default')",
        HelpName = "ID", Recursive = true,
    };
    private readonly Option<GivenTime?> _lease = Durations.Option(
        "--lease", "longest lease any silo is configured with", ("100ms", "10m"), $"{new GivenTime(new LeaseTimings().Duration)}")
        .ForSubcommands();

    public OwnershipCommands(CommonOptions common) => _common = common;

    /// <summary>Gives a command, and those below it, the options that name the arbiter and the stores.</summary>
    public void AddOptions(Command command)
    {
        foreach (var option in new Option[] { _arbiter, _kind, _prefix, _authority, _certificate, _privateKey, _user, _password, _stores,
            _providers, _service, _lease }) command.Options.Add(option);
    }

    /// <summary>Adds this branch to a tree.</summary>
    /// <returns>Its commands, which need <see cref="AddOptions"/> and the common options.</returns>
    public Command[] AddCommands(Command tree)
    {
        Command[] commands =
        [
            Show(), Create(), TakeOver(), Repair(), .. new BackupCommands(_common, Access).Build(),
            .. new StoreCommands(_common, Access, parsed => parsed.Time(_lease)).Build(), new SpreadCommand(_common, Access).Build(),
            new Export.ExportCommand(_common, Access).Build(), new Import.ImportCommand(_common).Build(),
        ];
        var far = new Far.FarCommands(_common, Access, LeaseSpan).Build();
        foreach (var command in commands) tree.Subcommands.Add(command);
        foreach (var command in far) CommandTree.FarGroup(tree).Subcommands.Add(command);
        return [.. commands, .. far];
    }

    private Command Show()
    {
        var command = new Command("show", "List the groups: epoch, holder, in-sync set, preferred site.");
        command.SetAction(async (parsed, stop) =>
        {
            using var arbiter = Arbiter(parsed);
            var groups = await arbiter.Register.GroupsAsync(stop).ConfigureAwait(false);
            _common.Screen(parsed).Show(
                new
                {
                    groups = groups.Select(
                    g => new
                    {
                        group = g.Group.Value, epoch = g.Record.Epoch.Value, holder = g.Record.Holder?.Silo,
                        inSync = g.Record.InSync.Select(m => m.ToString()), closed = OwnershipRepair.IsClosed(g.Record),
                        preferredSite = g.Record.BelongsIn.Value
                    })
                },
                console =>
                {
                    var table = Tables.New(">group", ">epoch", "holder", "in sync", "preferred");
                    foreach (var (group, record) in groups)
                        table.AddRow(
                            Tables.Text(group.Value), Tables.Text(record.Epoch.Value), Tables.Text(record.Holder?.Silo),
                            Tables.Text(OwnershipRepair.IsClosed(record)
                                ? "closed: see 'activeactive repair-arbiter'" : string.Join(' ', record.InSync)),
                                Tables.Text(record.BelongsIn.Value));
                    console.Write(table);
                });
            return ClientProgram.Ok;
        });
        return command;
    }

    private Command Create()
    {
        var count = new Option<int>("--groups")
        { Description = "number of groups; fixed for the life of the data", HelpName = "N", DefaultValueFactory = _ => 64 };
        count.Between(1, StrongGroups.Max);
        var partitions = new Option<int>("--partitions")
        {
            Description = "with several stores a site: the silos' Replication:Partitions",
            DefaultValueFactory = _ => ReplicatedKeys.Partitions,
        };
        partitions.AcceptOnlyFromAmong("64", "128", "256");
        var wait = Durations.Option("--wait", "how long to wait for the arbiter to elect a leader", ("0s", "10m"), "30s");
        var command = new Command(
            "create", "Create the groups of a new installation. Every store must be up and have no groups yet. Does "
                + "nothing if they already exist.") { count, partitions, wait };
        command.SetAction(async (parsed, stop) =>
        {
            var number = parsed.GetValue(count);
            using var arbiter = Arbiter(parsed, parsed.Time(wait));
            var given = await Access(parsed).LookAsync(arbiter.Client, stop).ConfigureAwait(false);
            await RequireNewAsync(given, stop).ConfigureAwait(false);
            var sites = given.All.Select(site => site with
            {
                CallTimeout = _common.Timeout(parsed),
                Needed = StoreDurability.PowerLoss,
                Partitions = parsed.GetValue(partitions),
            });
            await using var stores = new SiteStores(arbiter.Client, [.. sites], number);
            var created = await new GroupCreation(arbiter.Client, stores.Prepare).RunAsync(number, stop).ConfigureAwait(false);
            _common.Screen(parsed).Show(
                new { groups = number, created },
                console => console.Write(
                    created == 0 ? $"all {number} groups are there already\n" : $"{created} of {number} groups created\n"));
            return ClientProgram.Ok;
        });
        return command;
    }

    /// <summary>Once all groups exist nothing is written, and the stores need not be up.</summary>
    private static async Task RequireNewAsync(GivenStores given, CancellationToken stop)
    {
        if (given.View!.Listing.Any(entry => entry.Key == OwnershipKeys.Group(new(0)))) return;
        foreach (var set in given.All)
        {
            await given.RequireAsync(set.Site.Value, stop, mayBeEmpty: true).ConfigureAwait(false);
            if ((await set[0].ReadUseAsync(stop).ConfigureAwait(false)).Restoring is { Length: > 0 } closed)
                throw new ConflictException($"the store of site {set.Site} is refused: {Incarnations.WhyClosed(closed)}");
        }
    }

    private Command TakeOver()
    {
        var group = new Argument<int>("GROUP") { Description = "group number" };
        var site = new Option<string>("--site") { Description = "site whose store takes the group", HelpName = "SITE", Required = true };
        var epoch = new Option<long?>(
            "--expected-epoch")
        {
            Description = "the group's current epoch; without it, the command only shows what may be lost",
            HelpName = "N"
        };
        var reason = new Option<string?>("--reason") { Description = "reason, recorded at the arbiter", HelpName = "TEXT" };
        var by = By();
        var command = new Command(
            "take-over", "Give a group to a store outside its in-sync set, when the in-sync stores will not come back. "
                + "ACKNOWLEDGED WRITES MAY BE LOST.") { group, site, epoch, reason, by };
        command.SetAction(async (parsed, stop) =>
        {
            using var arbiter = Arbiter(parsed);
            if (!SiteId.TryParse(parsed.GetValue(site), out var id))
                throw new UsageException($"'{parsed.GetValue(site)}' is not a site id.");
            await using var store = await ConnectAsync(parsed, id, arbiter, mayFence: false, stop).ConfigureAwait(false);
            var force = new ForcedTakeOver(arbiter.Register, LeaseSpan(parsed), TimeProvider.System);
            var cost = await force.LookAsync(new GroupId(parsed.GetValue(group)), store, stop).ConfigureAwait(false);
            if (parsed.GetValue(epoch) is not { } expected)
            {
                _common.Screen(parsed).Show(
                    new { group = cost.Group.Value, epoch = cost.Record.Epoch.Value, mayLose = cost.Text },
                    console => console.Write(
                        $"{cost.Text}\nnothing has been changed; to do it: --expected-epoch {cost.Record.Epoch.Value} --reason TEXT\n"));
                return ClientProgram.Ok;
            }

            if (string.IsNullOrWhiteSpace(parsed.GetValue(reason)))
                throw new UsageException("--reason TEXT is required: it is recorded at the arbiter, along with what may be lost.");
            _common.Screen(parsed).Line(cost.Text);
            var now = await force.DoAsync(cost, new Epoch(expected), parsed.GetValue(by)!, parsed.GetValue(reason)!, stop)
                .ConfigureAwait(false);
            _common.Screen(parsed).Show(
                new { group = cost.Group.Value, epoch = now.Value, store = cost.Store.ToString(), mayLose = cost.Text },
                console => console.Write($"{cost.Group} is at {now} and {cost.Store} alone is in its set: a silo of site {id} takes it\n"));
            return ClientProgram.Ok;
        });
        return command;
    }

    private Command Repair()
    {
        var reason = new Option<string>("--reason")
        { Description = "what happened; recorded at the arbiter", HelpName = "TEXT", Required = true };
        var (by, without) = (By(), Without("a site whose store is gone for good, or a far site; writes that only it has are lost"));
        var command = new Command(
            RepairArbiter,
            "Make ownership safe after the embedded arbiter's members lost power, or the arbiter was restored from a backup. Closes every "
            + "group, fences all stores, compares their logs, and reopens each group on the store that has every write. Strong state is "
            + "unavailable meanwhile. All stores must be up. Exits 1 if a group stays closed because no store has every write; "
            + "use 'take-over' for those.") { reason, by, without };
        command.SetAction(async (parsed, stop) =>
        {
            using var arbiter = Arbiter(parsed);
            var skipped = SitesIn(parsed, without);
            StoreSet[] sites = [.. Access(parsed).AllStores().Where(site => !skipped.Contains(site.Site))];
            if (sites.Length < (skipped.Length == 0 ? 2 : 1))
                throw new UsageException($"{sites.Length} stores were given; repair compares the stores of all sites.");
            var stores = new List<StoredGroupLogs>();
            try
            {
                foreach (var site in sites)
                    stores.Add(await ConnectAsync(parsed, site.Site, arbiter, mayFence: true, stop).ConfigureAwait(false));
                var nonce = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
                var repair = new PowerLossRepair(arbiter.Register, stores, LeaseSpan(parsed), nonce, TimeProvider.System)
                {
                    Without = skipped,
                };
                var groups = await repair.RunAsync(parsed.GetValue(by)!, parsed.GetValue(reason)!, _common.Screen(parsed).Line, stop)
                    .ConfigureAwait(false);
                Report(_common.Screen(parsed), groups);
                return groups.All(g => g.OpenedFor.Count > 0) ? ClientProgram.Ok : ClientProgram.Failed;
            }
            finally
            {
                foreach (var store in stores) await store.DisposeAsync().ConfigureAwait(false);
            }
        });
        return command;
    }

    private static void Report(Screen screen, IReadOnlyList<RepairedGroup> groups) => screen.Show(
        new
        {
            groups = groups.Select(
            g => new
            {
                group = g.Group.Value, epoch = g.Epoch.Value, g.Difference, openedFor = g.OpenedFor.Select(m => m.ToString()),
                before = g.Before.ToString(), g.Detail
            })
        },
        console =>
        {
            foreach (var opened in groups.Where(g => g.OpenedFor.Count > 0)
                .GroupBy(g => string.Join(" and ", g.OpenedFor.Select(m => m.Site))))
                console.Write($"{opened.Count()} groups opened for {opened.Key}\n");
            foreach (var closed in groups.Where(g => g.OpenedFor.Count == 0))
                console.Write(
                    $"{closed.Group} stays closed at {closed.Epoch} ({closed.Difference}); was {closed.Before}; {closed.Detail}\n");
        });

    internal static Option<string[]> Without(string description) =>
        new("--without") { Description = description, HelpName = "SITE", DefaultValueFactory = _ => [] };

    internal static SiteId[] SitesIn(ParseResult parsed, Option<string[]> option) =>
    [
        .. parsed.GetValue(option)!.Select(
            text => SiteId.TryParse(text, out var site) ? site : throw new UsageException($"'{text}' ({option.Name}) is not a site id.")),
    ];

    internal static Option<string> By() =>
        new("--by")
        {
            Description = "who is doing this; recorded at the arbiter", HelpName = "NAME",
            DefaultValueFactory = _ => Environment.UserName
        };

    private TimeSpan LeaseSpan(ParseResult parsed) =>
        new LeaseTimings { Duration = parsed.Time(_lease) }.ChallengerSpan;

    private async Task<StoredGroupLogs> ConnectAsync(
        ParseResult parsed, SiteId site, OpenArbiter arbiter, bool mayFence, CancellationToken stop)
    {
        var given = await Access(parsed).LookAsync(arbiter.Client, stop).ConfigureAwait(false);
        var set = await (given with { MayBeOutdated = mayFence }).RequireAsync(site.Value, stop).ConfigureAwait(false);
        if (new SiteChanges(given.View!.Listing).Followers.Contains(site))
            throw new ConflictException(
                $"site {site} is a far site: leave it out, or use 'activeactive far promote'. Nothing was changed.");
        if (given.View.Groups > 0 && await set[0].ReadMarkAsync(stop).ConfigureAwait(false) is "")
            throw new ConflictException($"no silo of site {site} has run on that store: check --store. Nothing was changed.");
        return await StoredGroupLogs.ConnectAsync(set, arbiter.Client, stop, mayFence).ConfigureAwait(false);
    }

    private OpenArbiter Arbiter(ParseResult parsed, TimeSpan? patience = null) =>
        new(Access(parsed).Connect(_common.Timeout(parsed), patience));

    private OwnershipAccess Access(ParseResult parsed) => new()
    {
        Arbiter = parsed.GetValue(_arbiter)?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [],
        Providers = parsed.GetValue(_providers) ?? [],
        ArbiterKind = parsed.GetValue(_kind),
        Stores = parsed.GetValue(_stores) ?? [],
        Environment = _common.Environment,
        AuthorityFile = parsed.GetValue(_authority),
        Certificate = (parsed.GetValue(_certificate), parsed.GetValue(_privateKey)),
        User = (parsed.GetValue(_user), parsed.GetValue(_password)),
        KeyPrefix = parsed.GetValue(_prefix)!,
        ServiceId = parsed.GetValue(_service),
        World = _common.World(parsed),
    };

    /// <summary>The arbiter for the duration of a command.</summary>
    private sealed class OpenArbiter(IArbiter arbiter) : IDisposable
    {
        public IArbiter Client => arbiter;

        public OwnershipRegister Register { get; } = new(arbiter);

        public void Dispose() => (arbiter as IDisposable)?.Dispose();
    }
}
