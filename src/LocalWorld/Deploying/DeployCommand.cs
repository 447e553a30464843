using System.CommandLine;
using ActiveActive.LocalWorld.Commands;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Services;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary><c>deploy</c>: writes a deployment for the user's application. It starts nothing; the script <c>update</c> does.</summary>
internal sealed class DeployCommand
{
    private const int Failed = 1;
    private const int NeedsMerging = 3;

    private readonly Argument<string?> _project = new("PROJECT")
    { Description = "The silo's project file. Later runs remember it, and every option.", Arity = ArgumentArity.ZeroOrOne };

    private readonly Option<string> _to = new("--to")
    { HelpName = "FOLDER", Description = "The deployment's folder.", DefaultValueFactory = _ => DeploymentPlan.UsualFolder };

    private readonly Option<string?> _frontEnd = new("--front-end")
    { HelpName = "PROJECT", Description = "A web application that calls the grains. With 'none', the default, silos get the requests." };

    private readonly Option<string?> _hosts = new("--hosts")
    { HelpName = "A,B,WITNESS", Description = "Compose on three hosts with these IP addresses. Default: Compose on this machine." };

    private readonly Option<string?> _kubernetes = new("--kubernetes")
    { HelpName = "REGISTRY", Description = "The Helm chart instead of Compose, with its images in this registry." };

    private readonly Option<string?> _domain = new("--domain")
    { HelpName = "NAME", Description = "The host name that callers use, for the gateways' certificates." };

    private readonly Option<int?> _silos = new("--silos")
    { HelpName = "N", Description = "Silos in each site. Default: 2, or 3 on Kubernetes." };

    private readonly Option<string?> _store = new("--store")
    { HelpName = "postgres|redis", Description = "Where a site keeps state. Default: the PostgreSQL that has its membership." };

    private readonly Option<string?> _hub = new("--hub")
    { HelpName = "kafka|event-hubs|redis", Description = "What carries replicated state, if the application has any. Default: kafka." };

    private readonly Option<bool?> _monitoring = new("--monitoring") { Description = "Add Prometheus with the alert rules." };

    private readonly Option<bool> _despiteWarnings = new("--despite-warnings")
    { Description = "Go on although the sharing report has warnings. Not remembered." };

    public static Command Create()
    {
        var own = new DeployCommand();
        var command = new Command(
            "deploy",
            "Write a deployment of your application, with its secrets: Compose for one machine or three hosts, or the Helm chart. Run it "
            + "again for each release: your edits and secrets stay. Exit code 0: written; 1: refused; 3: an edited file needs merging.")
        {
            own._project, own._to, own._frontEnd, own._hosts, own._kubernetes, own._domain, own._silos, own._store, own._hub,
            own._monitoring, own._despiteWarnings,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(own._project) is ['-', ..] option) result.AddError($"There is no option '{option}'.");
        });
        command.SetAction(async (parsed, _) =>
        {
            using var interrupts = new Interrupts(TimeProvider.System);
            try
            {
                return await own.RunAsync(parsed, parsed.InvocationConfiguration.Output, interrupts.First);
            }
            catch (Exception error)
                when (error is WorldException or IOException or UnauthorizedAccessException or OperationCanceledException)
            {
                var why = error is OperationCanceledException ? "interrupted. Run it again." : error.Message;
                await parsed.InvocationConfiguration.Error.WriteLineAsync($"cannot deploy: {why}", CancellationToken.None);
                return Failed;
            }
        });
        return command;
    }

    private static void Refuse(IEnumerable<string> problems)
    {
        if (problems.ToArray() is [_, ..] all) throw new WorldException(string.Join("\n  and: ", all));
    }

    internal static Task<string> MakeSecretsAsync(DeploymentFolder folder, DeploymentPlan deployment, CancellationToken stop) =>
        InstalledProgram.RunAsync(
            "making the secrets, which needs openssl,",
            [
                "env", "SECURITY=tls", "OWNER=anybody", $"FRONT_END={(deployment.FrontProgram is null ? "" : "yes")}", "EVERY=",
                "WEB_KEYS=yes", $"GATEWAY_NAMES={string.Join(',', deployment.GatewayNames())}",
                $"RESERVE={(deployment.Choices.Target == DeploymentTarget.Kubernetes ? "" : "yes")}",
                "sh", folder.PathOf($"{DeploymentFiles.Hidden}/make-secrets"), folder.PathOf("secrets/authority"),
                .. DeploymentChoices.Sites.Append("w").Select(site => $"{site}={folder.PathOf($"secrets/{site}")}"),
            ],
            stop);

    private static IEnumerable<string> Summary(DeploymentPlan deployment, string folder)
    {
        var (choices, (gateways, consoles)) = (deployment.Choices, DeploymentFiles.AddressesOf(deployment));
        yield return $"wrote {folder} for service {DeploymentPlan.Quote(deployment.Application.ServiceId)}, release {deployment.Tag}";
        yield return $"  each site   {choices.Silos} silos{(deployment.FrontProgram is null ? "" : ", the front end")}, a gateway, "
            + $"state in {choices.Store}, {(deployment.Hub() is { } hub ? $"hub on {hub}" : "no hub, since no state is replicated")}";
        yield return $"  callers     {string.Join(", ", gateways)}";
        yield return $"  consoles    {string.Join(", ", consoles)}, with the key in {folder}/secrets/a/client/admin.key";
        yield return $"  keep safe   {folder}/secrets: it is not kept in git, and every later run needs it";
        if (choices.Target == DeploymentTarget.Kubernetes) yield return $"  fill in     {folder}/values.yaml";
        else if (deployment.Hub() == DeploymentChoices.EventHubs)
            yield return $"  fill in     {Templates.Prefix}Replication__Hubs__a__ConnectionString, and b's, in {folder}/settings/silo.env";
        if (choices.Target == DeploymentTarget.Kubernetes && deployment.Application.HasConnections)
            yield return $"  for SignalR point routes-SITE-N.{choices.Domain} at the service {deployment.Name}-SITE-routes-N of each pod "
                + "but the first";
        yield return $"next: {folder}/update";
    }

    private async Task<int> RunAsync(ParseResult parsed, TextWriter output, CancellationToken stop)
    {
        if (OperatingSystem.IsWindows()) throw new WorldException("its scripts and file permissions are those of Unix: run it under WSL.");
        var shown = Path.TrimEndingDirectorySeparator(parsed.GetRequiredValue(_to));
        var folder = new DeploymentFolder(shown);
        var choices = Choose(parsed, folder);
        Refuse(choices.Problems());
        DeploymentPlan[] neighbours = folder.Earlier is null ? [.. folder.Neighbours()] : [];
        var slot = folder.Earlier?.Slot ?? MachineSlot.Choose(choices, neighbours);

        using var programs = new PublishedPrograms();
        await output.WriteLineAsync($"publishing {Path.GetFileName(choices.Project)}", stop);
        var silo = await programs.AddSiloAsync(Path.GetFullPath(choices.Project, folder.Root), stop);
        var (facts, warnings) = await programs.ExamineAsync(silo, new(folder, "silo"));
        if (choices.FrontEnd is not null) await output.WriteLineAsync($"publishing {Path.GetFileName(choices.FrontEnd)}", stop);
        var front = choices.FrontEnd is null ? null
            : await programs.AddFrontEndAsync(Path.GetFullPath(choices.FrontEnd, folder.Root), stop);
        if (front is not null)
        {
            var found = await programs.ExamineFrontEndAsync(front, new(folder, "front"), output);
            // A check that has failed this time must not take the pods' services away.
            facts = facts with { HasConnections = found.HasConnections ?? folder.Earlier?.Application.HasConnections ?? false };
            warnings = [.. warnings, .. found.Warnings];
        }

        programs.AddOurs();
        var name = folder.Earlier?.Name ?? DeploymentPlan.NameOf(silo, Path.GetFileName(folder.Root));
        var deployment = new DeploymentPlan(name, choices, facts, silo, front, Tag: "") { Slot = slot };

        foreach (var warning in warnings) await output.WriteLineAsync(warning, CancellationToken.None);
        Refuse(deployment.Collisions(neighbours));
        Refuse(deployment.Problems(folder.Earlier, programs.SiloHas).Concat(warnings is [] || parsed.GetValue(_despiteWarnings) ? []
            : ["by the warnings above, the sites could give different answers. Follow them, or pass --despite-warnings."]));

        await programs.PrecompileAsync(Path.GetFullPath(choices.Project, folder.Root), choices.Target, output, stop);
        deployment = deployment with { Tag = programs.Tag(folder.EditOf($"{DeploymentFiles.Hidden}/Dockerfile")) };
        var offered = await folder.WriteAsync(deployment, DeploymentFiles.Of(deployment), () => MakeSecretsAsync(folder, deployment, stop));
        programs.CopyTo(folder.PathOf($"{DeploymentFiles.Hidden}/programs"));
        foreach (var line in Summary(deployment, shown)) await output.WriteLineAsync(line, CancellationToken.None);
        foreach (var file in offered)
            await output.WriteLineAsync(
                $"but first: you have edited {shown}/{file}, so it lacks what has changed in {file}{DeploymentFolder.Offered}. Merge that "
                + "in, and delete it.", CancellationToken.None);
        return offered is [] ? 0 : NeedsMerging;
    }

    /// <summary>What the command line says, and otherwise what it said last time.</summary>
    private DeploymentChoices Choose(ParseResult parsed, DeploymentFolder folder)
    {
        var earlier = folder.Earlier?.Choices ?? new() { Silos = parsed.GetValue(_kubernetes) is null ? 2 : 3 };
        return new()
        {
            Project = FromFolder(parsed.GetValue(_project)) ?? earlier.Project,
            FrontEnd = parsed.GetValue(_frontEnd) == "none" ? null : FromFolder(parsed.GetValue(_frontEnd)) ?? earlier.FrontEnd,
            Hosts = parsed.GetValue(_hosts)?.Split(',', StringSplitOptions.TrimEntries) ?? earlier.Hosts,
            Registry = parsed.GetValue(_kubernetes) ?? earlier.Registry,
            Domain = parsed.GetValue(_domain)?.ToLowerInvariant() ?? earlier.Domain,
            Silos = parsed.GetValue(_silos) ?? earlier.Silos,
            Store = parsed.GetValue(_store) ?? earlier.Store,
            Hub = parsed.GetValue(_hub) ?? earlier.Hub,
            Monitoring = parsed.GetValue(_monitoring) ?? earlier.Monitoring,
        };

        string? FromFolder(string? project) => project is null or "" ? null : Path.GetRelativePath(
            folder.Root, Directory.Exists(project) && Directory.GetFiles(project, "*.?sproj") is [var only] ? only : project);
    }
}
