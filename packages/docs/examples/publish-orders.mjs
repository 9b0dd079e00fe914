// Publishes three orders for each of two customers to the super stream `orders`.
import amqplib from 'amqplib'

const connection = await amqplib.connect(process.env.AMQP_URL ?? 'amqp://guest:guest@127.0.0.1:5672')
const channel = await connection.createConfirmChannel()
for (const amount of [10, 200, 30]) {
  for (const customer of ['ada', 'max']) {
    channel.publish('orders', '', Buffer.from(`${customer} ${amount}`), {
      headers: { 'x-stream-key': customer, amount },
    })
  }
}
await channel.waitForConfirms()
await connection.close()
