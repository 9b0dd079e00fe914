// Declares and deletes exclusive, server-named queues on several systems at the same moment, as RPC clients do.
import { type Channel, connect } from 'amqplib'
import type { System } from '../messages/systems.ts'
import { type Cost, costBetween, NO_READING, type Phases, readingOf } from './cost.ts'

export const TEMPORARY_QUEUE_CHANNELS = 8
/** The number of queues per channel and round. All systems run the same number of rounds, so they warm up equally. */
const ROUND_QUEUES = 50

export async function measureTemporaryQueues(systems: readonly System[], phases: Phases): Promise<Cost[]> {
  const runs = await Promise.all(
    systems.map(async (system) => {
      const connection = await connect(system.uris[0] ?? '', { noDelay: true })
      const opening = Array.from({ length: TEMPORARY_QUEUE_CHANNELS }, () => connection.createChannel())
      return { system, connection, channels: await Promise.all(opening), first: NO_READING }
    }),
  )

  const order = [...runs]
  let count = 0
  for (const seconds of [phases.warmUpSeconds, phases.sampleSeconds]) {
    for (const run of runs) run.first = readingOf(run.system, count)
    while (
      runs.some(({ system, first }) => readingOf(system, count).processorMs - first.processorMs < seconds * 1000)
    ) {
      order.reverse() // No system always gets its requests first, which could change the size of its batches.
      await Promise.all(order.flatMap(({ channels }) => channels.map(declareAndDelete)))
      count += TEMPORARY_QUEUE_CHANNELS * ROUND_QUEUES
    }
  }

  const costs = runs.map(({ system, first }) => costBetween(first, readingOf(system, count)))
  await Promise.all(runs.map(({ connection }) => connection.close()))
  return costs
}

async function declareAndDelete(channel: Channel): Promise<void> {
  for (let i = 0; i < ROUND_QUEUES; i += 1) {
    const { queue } = await channel.assertQueue('', { exclusive: true })
    await channel.deleteQueue(queue)
  }
}
