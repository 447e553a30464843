using ActiveActive.Tests.Operations;

/// <summary>The runtime calls this before the test runner's <c>Main</c>, in a process that <see cref="OwnProcess"/> started.</summary>
internal static class StartupHook
{
    public static void Initialize() => Environment.Exit(OwnProcess.RunBody());
}
