using ActiveActive.Client.Commands;

return await ClientProgram.RunOnConsoleAsync(args);
