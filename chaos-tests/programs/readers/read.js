// Follows a topic from its beginning, and prints "record OFFSET VALUE" for each record: read.js SERVERS TOPIC
const { Kafka } = require("kafkajs");

async function main(servers, topic) {
  const consumer = new Kafka({ brokers: servers.split(",") }).consumer({ groupId: `kafkajs-${topic}` });
  process.on("SIGTERM", () => consumer.disconnect());
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => console.log(`record ${message.offset} ${message.value}`),
  });
}
main(...process.argv.slice(2));
