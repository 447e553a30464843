using System.Globalization;
using ActiveActive.LocalWorld.Arbiters;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Processes;

namespace ActiveActive.LocalWorld.Roles;

/// <summary>Embedded profile: three members of the small Raft arbiter, at A, at B, and at W, which belongs to no site.</summary>
internal sealed class ArbiterRole(HttpClient http) : IWorldRole
{
    /// <inheritdoc/>
    public Task<IReadOnlyList<ProcessSpec>> PlanAsync(WorldPlan plan, CancellationToken cancellationToken)
    {
        var program = HostProgramFile.Find("LocalArbiter", plan.Options.ArbiterProgram, "--arbiter-program");
        var members = ArbiterMembers.Of(plan, ArbiterPlan.Embedded).All;
        plan.Arbiter = new ArbiterPlan(ArbiterPlan.Embedded, [.. members.Select(m => m.ClientUrl)], plan.Folder.KeyFile);
        var far = ArbiterMembers.OfFarSite(plan, ArbiterPlan.Embedded);
        return Task.FromResult<IReadOnlyList<ProcessSpec>>(
            [.. members.Select(m => Plan(plan, m, members, program)), .. far.Select(m => Plan(plan, m, far, program))]);
    }

    private ProcessSpec Plan(WorldPlan plan, ArbiterMembers.Member member, IReadOnlyList<ArbiterMembers.Member> members, string program)
    {
        var settings = new Dictionary<string, string>
        {
            ["Arbiter__Name"] = member.Name,
            ["Arbiter__ListenUrl"] = member.ClientUrl.Origin(),
            ["Arbiter__RaftEndpoint"] = member.PeerText,
            ["Arbiter__DataFolder"] = member.Data,
            ["Arbiter__KeyFile"] = plan.Folder.KeyFile,
            ["Logging__LogLevel__Microsoft.AspNetCore"] = "Warning", // silos ask it several times a second
        };
        foreach (var (index, other) in members.Index())
            settings[string.Create(CultureInfo.InvariantCulture, $"Arbiter__Members__{index}")] = other.PeerText;

        return new ProcessSpec
        {
            Name = member.Process,
            Site = member.Site,
            Kind = "arbiter",
            Role = ProcessRole.Arbiter,
            FileName = DotnetHost.Path,
            Arguments = [program],
            Environment = settings,
            Endpoint = member.ClientUrl.Origin(),
            OperationsUrl = member.ClientUrl.Origin(),
            Probe = new HttpProbe(http, member.ClientUrl),
        };
    }
}
