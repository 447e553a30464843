using ActiveActive.Client.Commands;
using ActiveActive.Operator;

if (args is [ListedCommand.ListArgument]) return await RunByTool.ListAsync(Console.Out);
if (args is [ListedCommand.RunArgument, var pipe, .. var rest]) return await RunByTool.RunAsync(pipe, rest);

args = ToolSpelling.UseIfAsked(args);
using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, pressed) =>
{
    // The first Ctrl-C stops the command gracefully; the second kills the process.
    if (stop.IsCancellationRequested) return;
    pressed.Cancel = true;
    stop.Cancel();
};
return await OperatorProgram.RunAsync(args, Console.Out, Console.Error, Environment.GetEnvironmentVariable, stop.Token);
