// The time from `ctl promote_standby --force` until a client publishes to and consumes from the queues of the new site.
import assert from 'node:assert/strict'
import { open } from '@warren/testkit/clients'
import { type LocalNode, nodeNumber, runPerf, until } from '@warren/testkit/nodes'
import { standbyCatchesUp } from '@warren/testkit/standby'
import type { ConfirmChannel, ConsumeMessage } from 'amqplib'
import { BacklogCount } from './backlog-count.ts'
import { confirmedLoad, cpuMeter, type SitesOptions, startSites, verdict, WAIT_MS } from './sites.ts'

const SECONDS_MAX = 15
const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }
/** The number of channels that declare or probe at the same time. */
const CHANNELS = 30
/** The number of queues, spread evenly over all, that are probed first. */
const PROBES = 100
const PROBE = Buffer.from('probe')
const LAST = Buffer.from('last')

interface PromotionOptions extends SitesOptions {
  readonly queues: number
  readonly messages: number
}

export async function measurePromotion(options: PromotionOptions): Promise<void> {
  await using sites = await startSites(options)
  const { primary, standby } = sites
  const queues = Array.from({ length: options.queues }, (_, index) => `queue-${index + 1}`)
  await Promise.all(primary.map((node, index) => declare(node, shareOf(queues, index, primary.length))))
  const load = ['--queue=queue', `--queues=${queues.length}`, '--no-declare', '--consumers=0']
  await runPerf([...confirmedLoad(primary[0], 'quorum'), ...load, `--messages=${options.messages}`]).done
  await standbyCatchesUp(primary[0], WAIT_MS)
  const backlog = new BacklogCount(await messageCounts(primary[0]))
  assert.equal(backlog.total, options.messages, 'the primary site has the backlog')
  await Promise.all(primary.map((node) => node.kill()))

  console.log(`\npromotion: ${queues.length} quorum queues with ${options.messages} messages`)
  const node = nodeNumber(standby, 1)
  const [startMs, standbyMs] = [performance.now(), cpuMeter(standby)]
  const print = (event: string, isTarget = false): void => {
    const seconds = (performance.now() - startMs) / 1000
    const outcome = isTarget ? ` ${verdict(seconds <= SECONDS_MAX, `${SECONDS_MAX} s`)}` : ''
    console.log(`  ${event}: ${seconds.toFixed(1)} s${outcome}; CPU time ${(standbyMs() / 1000).toFixed(1)} s`)
  }

  await node.mustCtl('promote_standby', '--force')
  print('the command has returned')
  const probed = shareOf(queues, 0, Math.ceil(queues.length / PROBES))
  await probe(node, probed, backlog)
  print(`${probed.length} queues have confirmed and delivered`, true)
  await probe(node, queues, backlog)
  print('all queues have confirmed and delivered')

  await drain(node, queues, backlog)
  assert.deepEqual(backlog.differences(), [], 'the new site has exactly the backlog')
  console.log(`  each queue had all its messages: ${backlog.total} in total`)
}

function shareOf(queues: readonly string[], index: number, shares: number): readonly string[] {
  return queues.filter((_, ordinal) => ordinal % shares === index)
}

async function declare(node: LocalNode, queues: readonly string[]): Promise<void> {
  const declareShare = async (index: number): Promise<void> => {
    const connection = await open(node.uri)
    const channel = await connection.createChannel()
    for (const queue of shareOf(queues, index, CHANNELS)) await channel.assertQueue(queue, QUORUM)
    await connection.close()
  }
  await Promise.all(Array.from({ length: CHANNELS }, (_, index) => declareShare(index)))
}

/** Publishes a message to each queue, waits for the confirms, and then gets and acknowledges one from each. */
async function probe(node: LocalNode, queues: readonly string[], backlog: BacklogCount): Promise<void> {
  const connection = await open(node.uri)
  const probeShare = async (index: number): Promise<void> => {
    const channel = await connection.createConfirmChannel()
    const share = shareOf(queues, index, CHANNELS)
    await Promise.all(share.map((queue) => publishUntilConfirmed(channel, queue, PROBE)))

    for (const queue of share) {
      const message = await channel.get(queue)
      assert(message !== false, `${queue} is empty`)
      backlog.received(queue, message.content)
      channel.ack(message)
    }
    await channel.close()
  }
  await Promise.all(Array.from({ length: CHANNELS }, (_, index) => probeShare(index)))
  await connection.close()
}

/** Consumes each queue up to a last message of its own, because a nack leaves the number of stored probes unknown. */
async function drain(node: LocalNode, queues: readonly string[], backlog: BacklogCount): Promise<void> {
  const connection = await open(node.uri)
  const drainShare = async (index: number): Promise<void> => {
    const channel = await connection.createConfirmChannel()
    for (const queue of shareOf(queues, index, CHANNELS)) {
      let hasEnded = false
      const receive = (message: ConsumeMessage | null): void => {
        if (message === null) return
        backlog.received(queue, message.content)
        if (message.content.equals(LAST)) hasEnded = true
      }
      await publishUntilConfirmed(channel, queue, LAST)
      const { consumerTag } = await channel.consume(queue, receive, { noAck: true })
      await until(`${queue} is drained`, () => hasEnded, WAIT_MS)
      await channel.cancel(consumerTag)
    }
    await channel.close()
  }
  await Promise.all(Array.from({ length: CHANNELS }, (_, index) => drainShare(index)))
  await connection.close()
}

/** A queue rejects publishes while its new leader is still starting. */
function publishUntilConfirmed(channel: ConfirmChannel, queue: string, body: Buffer): Promise<void> {
  const isConfirmed = (): Promise<boolean> =>
    new Promise((resolve) => {
      channel.sendToQueue(queue, body, { persistent: true }, (error) => resolve(error === null))
    })
  return until(`${queue} confirms a message`, isConfirmed, WAIT_MS)
}

async function messageCounts(node: LocalNode): Promise<ReadonlyMap<string, number>> {
  const listed = await node.list('list_queues', ['name', 'messages'], WAIT_MS)
  const rows = (listed?.rows ?? []) as { name: string; messages: number }[]
  return new Map(rows.map(({ name, messages }) => [name, messages]))
}
