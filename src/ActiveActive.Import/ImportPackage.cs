using ActiveActive.Silo;
using ActiveActive.Silo.Import;

[assembly: RegisterProvider("ActiveActive.Import", "Package", "ActiveActive", typeof(ImportPackage))]

namespace ActiveActive.Silo;

/// <summary>Lets an import find the grains in Orleans' ADO.NET and Azure storage.</summary>
internal sealed class ImportPackage : ISiloPackage
{
    public void AddTo(ISiloBuilder silo, SiloSettings settings) =>
        silo.Services.AddSingleton<IKeyLister, DatabaseKeys>().AddSingleton<IKeyLister, AzureKeys>();
}
