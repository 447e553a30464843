using System.CommandLine;
using System.Globalization;
using ActiveActive.Arbitration;
using ActiveActive.Operator;

namespace ActiveActive.WorldTests.Operators;

/// <summary>Makes of a right command line those with one argument swapped for another valid one, by the command's own definition.</summary>
/// <param name="own">The installation that is meant.</param>
/// <param name="other">Another of the same application, such as its staging.</param>
internal sealed class Slips(OperatedSites own, OperatedSites other)
{
    private static readonly string[] Sites = ["a", "b", "c", "dr"];

    public static RootCommand Definition => OperatorProgram.Define(new(TextWriter.Null, TextWriter.Null, _ => null));

    public string[] Stores => [.. own.All.Concat(other.All).Select(site => site.Memory.Server!), LabProvider.NewStore()];

    public string[] Arbiters => [own.Arbiter, own.FarArbiter, other.Arbiter, LabProvider.AddressOf(new VolatileArbiter())];

    /// <summary>The words of every command that does something.</summary>
    public static IEnumerable<string> Commands(Command of) => of.Subcommands.SelectMany(command =>
        Commands(command).Select(inner => $"{command.Name} {inner}").Concat(command.Action is null ? [] : [command.Name]));

    public IEnumerable<string[]> Of(string[] right)
    {
        string[] line = right.Contains("--service-id") ? right : [.. right, "--service-id", OperatedSites.Service];
        var parsed = Definition.Parse(line);
        var kinds = OptionsOf(parsed.CommandResult.Command).ToDictionary(option => option.Name, option => option.HelpName);
        return from token in parsed.Tokens.Index()
               where token.Item.Type == System.CommandLine.Parsing.TokenType.Argument
               let kind = kinds.GetValueOrDefault(line[token.Index - 1]) ?? parsed.CommandResult.Command.Arguments.Single().Name
               from value in ValuesLike(kind, token.Item.Value).Except([token.Item.Value])
               select (string[])[.. line[..token.Index], value, .. line[(token.Index + 1)..]];
    }

    private static IEnumerable<Option> OptionsOf(Command command) => command.Options.UnionBy(
        command.Parents.OfType<Command>().SelectMany(OptionsOf), option => option.Name);

    private string[] ValuesLike(string kind, string right) => kind switch
    {
        "SITE" => Sites,
        "STORE" => Stores,
        "SITE=CONNECTION" =>
            [.. Stores.Select(store => $"{right[..2]}{store}"), .. Sites.Select(site => $"{site}{right[1..]}"), right.Insert(1, "/1")],
        "URL,URL,URL" => Arbiters,
        "URL,URL" => right.Split(','),
        "ID" => ["shop"],
        "N" or "GROUP" => [$"{long.Parse(right, CultureInfo.InvariantCulture) + 1}"],
        "N,N" => ["0"],
        "GRAIN" => ["kinds.strong"],
        "FILE" => [$"{other.Folder}/notes.txt", other.Folder],
        "TEXT" or "USER" => [],
        _ => throw new NotSupportedException($"an argument of the kind {kind} needs other valid values here."),
    };
}
