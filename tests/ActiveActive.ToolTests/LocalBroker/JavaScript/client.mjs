// Sends numbers to partition 0, one after the other, and reads them back. One line for each: "sent N", "got N".
import { EventHubConsumerClient, EventHubProducerClient, earliestEventPosition } from "@azure/event-hubs";

const [connection, hub, count] = [process.argv[2], process.argv[3], Number(process.argv[4])];
const options = { retryOptions: { maxRetries: 50, retryDelayInMs: 100, maxRetryDelayInMs: 500, timeoutInMs: 3_000 } };
const producer = new EventHubProducerClient(connection, hub, options);
const consumer = new EventHubConsumerClient("$Default", connection, hub, options);

// A connection that ends while it is being opened is an error that the client does not repeat by itself.
async function repeated(call) {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (error.message !== "Failed to connect") throw error;
    }
  }
}

const { name, partitionIds, createdOn } = await repeated(() => producer.getEventHubProperties());
console.log(`hub ${name} ${partitionIds.length} ${createdOn.toISOString()}`);

const got = new Set();
await new Promise((resolve, reject) => {
  consumer.subscribe("0", {
    processEvents: async (events) => {
      for (const { body, properties } of events) {
        console.log(`got ${body} ${properties.colour}`);
        got.add(body);
      }
      if (got.size === count) resolve();
    },
    processError: async (error) => console.log(`error ${error.message}`),
  }, { startPosition: earliestEventPosition, maxWaitTimeInSeconds: 1 });
  (async () => {
    for (let number = 0; number < count; number++) {
      await repeated(() => producer.sendBatch([{ body: number, properties: { colour: "green" } }], { partitionId: "0" }));
      console.log(`sent ${number}`);
    }
  })().catch(reject);
});
process.exit(0);
