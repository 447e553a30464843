using ActiveActive.Silo;
using ActiveActive.Silo.Import;
using Microsoft.Extensions.Options;
using Orleans.Persistence;
using Orleans.Providers;
using Orleans.Storage;

[assembly: RegisterProvider("ActiveActive.Redis", "Package", "ActiveActive", typeof(RedisPackage))]

namespace ActiveActive.Silo;

/// <summary>Adapts Orleans' Redis providers: the application's too, whatever the site's store is.</summary>
internal sealed class RedisPackage : ISiloPackage
{
    public void AddTo(ISiloBuilder silo, SiloSettings settings) => AddTo(silo.Services, settings.Store);

    public static void AddTo(IServiceCollection services, StoreOptions store) => services.AddSingleton<IKeyLister, RedisKeys>()
        .AddSingleton<IPostConfigureOptions<RedisStorageOptions>>(provider => new RedisSerializers(provider, store));

    private sealed class RedisSerializers(IServiceProvider services, StoreOptions store) : IPostConfigureOptions<RedisStorageOptions>
    {
        public void PostConfigure(string? name, RedisStorageOptions options)
        {
            var own = options.GrainStorageSerializer ?? services.GetRequiredService<IGrainStorageSerializer>();
            var ours = StateClassHosting.SerializerOf(services, store);
            // The site's store asks for ours, and so may an application.
            options.GrainStorageSerializer = own is StateSerializer && name != ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME
                ? ours : new StateClassHosting.OwnSerializer(own, ours, services);
        }
    }
}
