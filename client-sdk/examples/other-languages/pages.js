// npm install kafkajs, then: node pages.js [ADDRESSES]
const { Kafka } = require('kafkajs')

async function main() {
  const brokers = (process.argv[2] ?? '127.0.0.1:9092,127.0.0.1:9093').split(',')
  const kafka = new Kafka({ brokers })

  const producer = kafka.producer({ idempotent: true }) // A retry writes nothing twice.
  await producer.connect()
  const value = JSON.stringify({ page: '/home' })
  const [written] = await producer.send({ topic: 'pages', messages: [{ key: 'ann', value }] })
  console.log(`written to ${written.topicName}/${written.partition}@${written.baseOffset}`)
  await producer.disconnect()

  const consumer = kafka.consumer({ groupId: 'javascript' })
  await consumer.connect()
  await consumer.subscribe({ topics: ['pages'], fromBeginning: true })
  await new Promise(done => consumer.run({
    eachMessage: async ({ message }) => {
      console.log(`${message.key} saw ${JSON.parse(message.value).page}`)
      done()
    }
  }))
  await consumer.disconnect()
}

main()
