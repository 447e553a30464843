using ActiveActive.Arbitration;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>Refuses to start a silo that is known to give wrong results, lose data or leak, and lists every reason at once (O14).</summary>
/// <remarks>It judges code and settings alone, so its verdict is the same while a site is lost.</remarks>
internal sealed class StartCheck(
    IServiceCollection registered, SiloSettings settings, SharedGrains grains, SharingReport report, IHostEnvironment environment,
    IOptions<ClusterOptions> cluster, IServiceProvider services)
{
    /// <exception cref="OrleansConfigurationException">The silo must not start. It has a line for each reason.</exception>
    public void Require()
    {
        List<string> problems = [.. FindErrors(isInSite: settings.Memory is null)];
        if (!grains.Options.OnlyWarns)
        {
            problems.AddRange(FindMissingSite());
            problems.AddRange(FindWarnings());
        }

        if (problems.Count > 0) throw new OrleansConfigurationException(string.Join(Environment.NewLine, problems));
    }

    /// <summary>What no setting accepts.</summary>
    /// <param name="isInSite">Whether it is judged as a silo of a real site.</param>
    public IEnumerable<string> FindErrors(bool isInSite)
    {
        foreach (var refusal in settings.Security.Refusals) yield return refusal.ToString();
        var named = settings.Given["Silo:ServiceId"]?.Trim();
        if (named is { Length: > 0 } && named != settings.Silo.ServiceId.Trim() && !grains.Options.OnlyWarns)
            yield return $"Silo:ServiceId is '{named}', but the application gives Orleans the service id '{settings.Silo.ServiceId}' "
                + "(Orleans:ServiceId or ClusterOptions). Data is found under only one: keep that one, and remove the other. The launcher "
                + "sets Silo:ServiceId from --service-id, and Aspire from WithServiceId.";
        if (isInSite && cluster.Value.ClusterId != settings.Silo.ClusterId)
            yield return $"The application sets Orleans' ClusterId to '{cluster.Value.ClusterId}', in place of this site's "
                + $"'{settings.Silo.ClusterId}'. Remove it from Configure<ClusterOptions>, and remove UseLocalhostClustering. To keep "
                + "that id, also set it as Silo:ClusterId.";
        foreach (var failure in registered.Where(IsOurValidator).Select(FailureOf).OfType<string>()) yield return failure;
    }

    /// <summary>The warnings of the sharing report.</summary>
    public IEnumerable<string> FindWarnings() =>
        report.Entries.Where(entry => entry.Warning is not null).Select(entry => $"{entry.Kind} {entry.Name}: {entry.Warning}");

    /// <summary>Orleans' own may build a provider's options, which can connect.</summary>
    private static bool IsOurValidator(ServiceDescriptor service) =>
        service.ServiceType == typeof(IConfigurationValidator) && !service.IsKeyedService
        && (service.Registrar() ?? service.LikelyClass()) is var type
        && GrainSharing.IsOfRuntime(type) && !OrleansRegistrations.IsOrleans(type.Assembly);

    private IEnumerable<string> FindMissingSite()
    {
        if (settings.IsSiteless && !environment.IsDevelopment())
            yield return $"Silo:Site is not set in the environment {environment.EnvironmentName}, so shared and replicated state would be "
                + "lost when the process ends. Set it, with the site's membership and store, as the launcher and 'activeactive deploy' "
                + "do. To run without a site on your own machine, set DOTNET_ENVIRONMENT=Development.";
    }

    private string? FailureOf(ServiceDescriptor service)
    {
        try
        {
            var validator = service.ImplementationInstance ?? service.ImplementationFactory?.Invoke(services)
                ?? ActivatorUtilities.CreateInstance(services, service.RegisteredClass()!);
            ((IConfigurationValidator)validator).ValidateConfiguration();
            return null;
        }
        catch (OrleansConfigurationException error)
        {
            return error.Message;
        }
    }
}
