using ActiveActive.Client.Commands;
using ActiveActive.Operator;

return await CommandTree.RunOnConsoleAsync(OperatorProgram.Define, args);
