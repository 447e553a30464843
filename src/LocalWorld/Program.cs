using ActiveActive.LocalWorld.Tool;

return await ToolProgram.RunAsync(args);
