// Reads a number of messages from the super stream `orders` as a member of a group. Arguments: group, count, SQL filter.
import amqplib from 'amqplib'

const [group, count, sql] = process.argv.slice(2)
const connection = await amqplib.connect(process.env.AMQP_URL ?? 'amqp://guest:guest@127.0.0.1:5672')
const channel = await connection.createChannel()
await channel.prefetch(100)
const lines = []
await new Promise((resolve) => {
  const received = (message) => {
    if (lines.length === Number(count)) return // Without an ack, the next member gets the message.
    const { headers } = message.properties
    lines.push(`${headers['x-stream-partition']} at ${headers['x-stream-offset']}: ${message.content}`)
    channel.ack(message)
    if (lines.length === Number(count)) resolve()
  }
  const options = { 'x-stream-group': group, 'x-stream-offset': 'first', 'x-stream-filter-sql': sql }
  channel.consume('orders', received, { arguments: options })
})
console.log(lines.sort().join('\n')) // Partitions are read independently of each other.
await channel.close()
await connection.close()
