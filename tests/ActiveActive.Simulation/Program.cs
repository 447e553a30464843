using System.CommandLine;
using ActiveActive.Simulation.Events;
using ActiveActive.Simulation.Outcomes;
using ActiveActive.Simulation.Programs;
using ActiveActive.Simulation.Replicated;
using ActiveActive.Simulation.Sites;
using ActiveActive.Simulation.Strong;
using ActiveActive.Simulation.Transactions;
using ActiveActive.Simulation.Year;

var root = new RootCommand(
    "Seeded simulation of the protocols. A schedule follows from its seed alone; a failing one is repeated with --seed "
    + "N --schedules 1 --trace.")
{
    StrongCommand.Create(),
    ReplicatedCommand.Create(),
    TransactionsCommand.Create(),
    SitesCommand.Create("sites", "Whole silos in memory, with both kinds of state.", SitesSimulation.RunAsync),
    SitesCommand.Create("events", "The same with publishers, subscribers and journals.", EventsSimulation.RunAsync),
    YearCommand.Create(),
    ProgramJudge.CreateCommand(),
    WeekJudge.CreateCommand(),
    OutcomeJudge.CreateCommand(),
};
return root.Parse(args).Invoke();
