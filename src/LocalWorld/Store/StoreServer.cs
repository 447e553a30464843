using Garnet;
using Garnet.common;
using Garnet.networking;
using Garnet.server;

namespace ActiveActive.LocalWorld.Store;

/// <summary>A Garnet server that holds responses until all writes are on disk.</summary>
/// <remarks>Garnet's own switch, <c>--aof-commit-wait</c>, also waits after every command of a script: a script that changes a thousand
/// fields holds its locks for a thousand flushes.</remarks>
internal sealed class StoreServer : GarnetServer
{
    public StoreServer(string[] arguments) : base(arguments)
    {
        foreach (var listener in storeWrapper.Servers)
        {
            listener.Unregister(WireFormat.ASCII, out var sessions);
            listener.Register(WireFormat.ASCII, new Sessions(sessions, Store));
        }

        Register.NewProcedure(CommitsFirst.Name, () => new CommitsFirst());
    }

    /// <summary>Tells clients what <c>CONFIG GET aof-commit-wait</c> denies.</summary>
    private sealed class CommitsFirst : CustomProcedure
    {
        public const string Name = "COMMITSFIRST";

        public override bool Execute<TGarnetApi>(TGarnetApi garnetApi, ref CustomProcedureInput procInput, ref MemoryResult<byte> output)
        {
            WriteSimpleString(ref output, "yes");
            return true;
        }
    }

    private sealed class Sessions(ISessionProvider inner, StoreApi store) : ISessionProvider
    {
        public MaxSizeSettings GetMaxSizeSettings => inner.GetMaxSizeSettings;

        public IMessageConsumer GetSession(WireFormat wireFormat, INetworkSender networkSender) =>
            inner.GetSession(wireFormat, new DurableSender(networkSender, store));
    }
}
