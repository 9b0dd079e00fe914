// Keeps a queue and a few idle clients on a broker between samples, as a broker in production always has. When the last
// queue or connection is collected, V8 discards the code that it has optimised for them, and the next sample would
// measure the warm-up again (decision 0008).
import { connect } from 'amqplib'
import type { Scenario } from './scenarios.ts'
import { IDLE_QUEUE_SUFFIX, queueOf, type System } from './systems.ts'

/** Returns the function that removes the clients and their queue. */
export async function connectIdleClients(scenario: Scenario, system: System): Promise<() => Promise<void>> {
  const queue = `${queueOf(scenario.replicas)}${IDLE_QUEUE_SUFFIX}`
  const type = scenario.replicas === 'quorum' ? { 'x-queue-type': 'quorum' } : {}
  const uris = system.plainUri === undefined ? [...new Set(system.uris)] : [system.plainUri]
  const connections = await Promise.all(uris.map((uri) => connect(uri)))
  const channels = await Promise.all(connections.map((connection) => connection.createConfirmChannel()))

  for (const channel of channels) {
    await channel.assertQueue(queue, { durable: scenario.durable, arguments: type })
    await channel.consume(queue, (message) => {
      if (message !== null) channel.ack(message)
    })
  }
  for (const channel of channels) {
    channel.sendToQueue(queue, Buffer.alloc(1), { persistent: scenario.durable })
    await channel.waitForConfirms()
  }

  return async () => {
    await channels[0]?.deleteQueue(queue)
    for (const connection of connections) await connection.close()
  }
}
