namespace ActiveActive.Silo;

/// <summary>What a silo needs of its host's builder. .NET has three kinds, with no common interface.</summary>
/// <param name="Services">The host's.</param>
/// <param name="Configuration">Where our settings are.</param>
/// <param name="UseOrleans">Adds Orleans if it is missing, and configures it.</param>
/// <param name="AtBuild">Runs an action once the application has registered all that it will.</param>
internal sealed record SiloHostBuilder(
    IServiceCollection Services, IConfiguration Configuration, Action<Action<ISiloBuilder>> UseOrleans, Action<Action> AtBuild)
{
    /// <summary>Whether the application's web server also serves the silo's pages. Otherwise they get a server of their own.</summary>
    public bool SharesServer { get; private init; }

    /// <summary>Whether the host's own endpoints are for operators, and stand beside the silo's pages.</summary>
    public bool ServesOnlyOperators { get; init; }

    public static SiloHostBuilder Of(WebApplicationBuilder builder) => new(
        builder.Services, builder.Configuration, use => builder.UseOrleans(use),
        last => builder.Host.ConfigureContainer<object>((_, _) => last()))
    {
        SharesServer = true,
    };

    public static SiloHostBuilder Of(IHostApplicationBuilder builder) => new(
        builder.Services, builder.Configuration, use => builder.UseOrleans(use), last => BuildWatch.Add(builder, last));

    /// <summary>This kind has its services and settings only while it is being built, so <paramref name="add"/> runs then.</summary>
    public static void Defer(IHostBuilder builder, Action<HostBuilderContext, SiloHostBuilder> add)
    {
        Action atBuild = () => { };
        builder.UseOrleans((context, silo) =>
            add(context, new(silo.Services, context.Configuration, use => use(silo), last => atBuild += last)));
        builder.ConfigureContainer<object>((_, _) => atBuild());
    }
}
