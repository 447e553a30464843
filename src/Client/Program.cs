using ActiveActive.Client.Commands;

using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, pressed) =>
{
    // The first Ctrl-C stops the command gracefully; the second kills the process.
    if (stop.IsCancellationRequested) return;
    pressed.Cancel = true;
    stop.Cancel();
};
return await ClientProgram.RunAsync(args, Console.Out, Console.Error, Environment.GetEnvironmentVariable, stop.Token);
