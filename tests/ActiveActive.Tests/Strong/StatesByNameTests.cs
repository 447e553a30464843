using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Strong;

public sealed class StatesByNameTests
{
    [Fact]
    public void States_AddedInAnyOrder_BehaveAsADictionary()
    {
        var (states, model, chance) = (default(StatesByName<int>), new Dictionary<string, int>(), new Random(1));

        for (var value = 0; value < 50; value++)
        {
            var name = new string('s', chance.Next(5));
            Assert.Equal(model.Values.Order(), states.Values.Order());
            Assert.Equal(model.GetValueOrDefault(name, -1), states.TryGetValue(name, out var found) ? found : -1);
            Assert.Equal(model.TryAdd(name, value), states.TryAdd(name, value));
        }
    }
}
