namespace ActiveActive.LocalWorld.Deploying;

/// <summary>The stages that the shop's Dockerfile and an application's have in common. Pure.</summary>
/// <remarks>Users edit an application's, and must merge by hand whenever its text changes.</remarks>
/// <param name="programs">What <c>COPY</c> takes before the name of a published program's folder.</param>
/// <param name="probe">The path of the script <c>probe</c> in the build's context.</param>
internal sealed class DockerfileStages(string programs, string probe)
{
    private readonly string _runtime = Templates.Pinned("Dockerfile", "mcr.microsoft.com/dotnet/aspnet:11.0");

    /// <summary>Its first stage compiles the programs.</summary>
    public static string OfShop()
    {
        var stages = new DockerfileStages("--from=build /programs/", "deploy/probe");
        const string Options = "-c Release -p:RunAnalyzers=false -p:RestoreLockedMode=true";
        var build = $"""
            # The images of a deployment; docker-compose.yml builds them. By itself: docker build --target silo --tag activeactive-silo .
            # {ShopLayout.HowToWrite.ReplaceLineEndings("\n# ")}
            FROM {Templates.Pinned("Dockerfile", "mcr.microsoft.com/dotnet/sdk:11.0")} AS build
            WORKDIR /source
            COPY . .
            RUN for program in Silo Gateway Operator; do dotnet publish src/$program {Options} -o /programs/$program || exit 1; done
            """;
        var tools = $"""
            {stages.Operator()}
            # The shop's, unless the container is given another.
            ENV Silo__ServiceId=shop
            """;
        return Join(build, stages.Server("silo", stages.Copy("Silo"), "Silo.dll"), stages.Gateway(), tools);
    }

    /// <summary>Its programs are published already. They come last: a new release then builds no other stage again.</summary>
    public static string Of(DeploymentPlan deployment)
    {
        var stages = new DockerfileStages("programs/", "probe");
        var silo = stages.Server("silo", stages.CopyPrecompiled("Silo"), deployment.SiloProgram);
        string[] front = deployment.FrontProgram is { } program ? [stages.Server("front", stages.CopyPrecompiled("Front"), program)] : [];
        return Join([stages.Gateway(), stages.Operator(), silo, .. front]);
    }

    private static string Join(params string[] stages) => string.Join("\n\n", stages) + "\n";

    private string Copy(string folder) => $"COPY {programs}{folder} .";

    private string CopyPrecompiled(string folder) => $"""
        {Copy(folder)}
        # Only the processor that they were compiled for can load these.
        COPY {programs}Precompiled/{folder} /precompiled
        RUN images=/precompiled/$(uname -m) && if [ -d "$images" ]; then cp -R "$images/." .; fi && rm -r /precompiled
        """;

    private string Server(string stage, string copy, string assembly) => $"""
        FROM {_runtime} AS {stage}
        # Leases and probes wake a silo all the time, and each idle thread would then spin before it sleeps again.
        ENV DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
        WORKDIR /app
        COPY {probe} /usr/local/bin/probe
        {copy}
        USER $APP_UID
        ENTRYPOINT ["dotnet", {DeploymentPlan.Quote(assembly)}]
        """;

    private string Gateway() => $"""
        FROM {_runtime} AS gateway
        WORKDIR /app
        COPY {probe} /usr/local/bin/probe
        {Copy("Gateway")}
        RUN mkdir /data && chown $APP_UID /data
        USER $APP_UID
        ENTRYPOINT ["dotnet", "Gateway.dll"]
        """;

    private string Operator() => $$"""
        # What operators type: 'operator' speaks to stores and arbiter, 'client' to gateways.
        FROM {{_runtime}} AS operator
        COPY {{programs}}Operator /app/operator
        RUN cd /usr/local/bin && for name in operator:Operator client:Client; do \
              printf '#!/bin/sh\nexec dotnet /app/operator/%s.dll "$@"\n' ${name#*:} > ${name%:*} && chmod +x ${name%:*} || exit 1; done
        USER $APP_UID
        ENTRYPOINT ["operator"]
        """;
}
