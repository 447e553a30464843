using ActiveActive.Client.Commands;

return await CommandTree.RunOnConsoleAsync(ClientProgram.Define, args);
