using ActiveActive.Operations;

/// <summary>Lets <c>activeactive check</c> into a front end. The runtime dictates this name: see <c>DOTNET_STARTUP_HOOKS</c>.</summary>
internal static class StartupHook
{
    /// <summary>Runs before <c>Main</c>.</summary>
    public static void Initialize() => CheckHook.Install(checkSilo: _ => null);
}
