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

/// <summary>Sends an answer when everything written before it is on disk.</summary>
internal sealed unsafe class DurableSender(INetworkSender inner, StoreApi store) : INetworkSender
{
    public MaxSizeSettings GetMaxSizeSettings => inner.GetMaxSizeSettings;

    public string RemoteEndpointName => inner.RemoteEndpointName;

    public string LocalEndpointName => inner.LocalEndpointName;

    public bool SendResponse(int offset, int size)
    {
        WaitForDisk();
        return inner.SendResponse(offset, size);
    }

    public void SendResponse(byte[] buffer, int offset, int count, object context)
    {
        WaitForDisk();
        inner.SendResponse(buffer, offset, count, context);
    }

    public bool IsLocalConnection() => inner.IsLocalConnection();

    public void Enter() => inner.Enter();

    public void EnterAndGetResponseObject(out byte* head, out byte* tail) => inner.EnterAndGetResponseObject(out head, out tail);

    public void Exit() => inner.Exit();

    public void ExitAndReturnResponseObject() => inner.ExitAndReturnResponseObject();

    public void GetResponseObject() => inner.GetResponseObject();

    public void ReturnResponseObject() => inner.ReturnResponseObject();

    public byte* GetResponseObjectHead() => inner.GetResponseObjectHead();

    public byte* GetResponseObjectTail() => inner.GetResponseObjectTail();

    public void SendCallback(object context) => inner.SendCallback(context);

    public void DisposeNetworkSender(bool waitForSendCompletion) => inner.DisposeNetworkSender(waitForSendCompletion);

    public void Throttle() => inner.Throttle();

    public bool TryClose() => inner.TryClose();

    public void Dispose() => inner.Dispose();

    // The session runs on the connection's reader thread, which has nothing else to do until it has responded.
    private void WaitForDisk()
    {
        var flushed = store.WaitForCommitAsync();
        if (!flushed.IsCompletedSuccessfully) flushed.AsTask().GetAwaiter().GetResult();
    }
}
