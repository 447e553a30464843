using ActiveActive;
using ActiveActive.Arbitration;
using ActiveActive.Silo;
using ActiveActive.Silo.Import;
using ActiveActive.Silo.Journals;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Runtime.Hosting;
using Orleans.Storage;
using Orleans.Transactions.Abstractions;

namespace Orleans.Hosting;

/// <summary>Shares an application's ordinary grains between the sites.</summary>
public static class SharingHostingExtensions
{
    /// <summary>
    /// Adds strong state as a storage provider: for a new application, or in place of a provider whose data has all been imported.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">The name by which grains know it; <c>Default</c> for those that name none.</param>
    /// <param name="serializer">Makes the serializer, if the former provider had one of the application's.</param>
    public static ISiloBuilder AddStrongGrainStorage(
        this ISiloBuilder silo, string name, Func<IServiceProvider, IGrainStorageSerializer>? serializer = null)
    {
        ArgumentNullException.ThrowIfNull(silo);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        silo.Services.AddSingleton(new StrongProvider(name)).AddGrainStorage(
            name, (services, _) => new StrongGrainStorage(name, new(services, serializer?.Invoke(services)), services));
        return silo;
    }

    /// <summary>Applies section <c>Sharing</c>. The application's own <c>Configure</c> adds to it.</summary>
    internal static ISiloBuilder AddSharing(this ISiloBuilder silo, SharingOptions section)
    {
        silo.Services.TryAddSingleton<SharedGrains>();
        silo.Services.AddSingleton<JournalSnapshots>();
        silo.Services.AddTransient<IConfigurationValidator, SharingCheck>();
        silo.Services.AddSingleton<SharingReport>()
            .AddSingleton(services => ActivatorUtilities.CreateInstance<Registrations>(services, silo.Services));
        silo.Services.Replace(ServiceDescriptor.Singleton<ITransactionalStateFactory, SharedTransactionalStates>());
        silo.Services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<SharingOptions>>(
            new ConfigureOptions<SharingOptions>(options =>
            {
                options.ChosenDefault = section.ChosenDefault;
                options.ChosenImport = section.ChosenImport;
                options.ImportStatesPerSecond = section.ImportStatesPerSecond;
                foreach (var name in section.Strong) options.Strong.Add(name);
                foreach (var name in section.SiteLocal) options.SiteLocal.Add(name);
                foreach (var name in section.KeepProviders) options.KeepProviders.Add(name);
                foreach (var name in section.IgnoredConverters) options.IgnoredConverters.Add(name);
            })));
        return silo;
    }
}
