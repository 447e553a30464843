using ActiveActive.Client.Commands;

return await ClientProgram.RunOnConsoleAsync(ToolSpelling.UseIfAsked(args));
