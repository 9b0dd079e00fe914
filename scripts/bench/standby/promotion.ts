// The time from `ctl promote_standby --force` until a client publishes to and consumes from the queues of the new site.
import assert from 'node:assert/strict'
import { open } from '@warren/testkit/clients'
import { type LocalNode, nodeNumber, runPerf, until } from '@warren/testkit/nodes'
import { standbyCatchesUp } from '@warren/testkit/standby'
import type { ConfirmChannel } from 'amqplib'
import { confirmedLoad, cpuMeter, type SitesOptions, startSites, verdict, WAIT_MS } from './sites.ts'

const SECONDS_MAX = 15
const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }
/** The number of channels that declare or probe at the same time. */
const CHANNELS = 30
/** The number of queues, spread evenly over all, that are probed first. */
const PROBES = 100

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
  await probe(node, probed)
  print(`${probed.length} queues have confirmed and delivered`, true)
  await probe(node, queues)
  print('all queues have confirmed and delivered')

  // Each probe removes one message and adds one, or more after a nack. So this detects only a large loss.
  const hasAll = async (): Promise<boolean> => (await messageCount(node)) >= options.messages
  await until('the new site has the backlog', hasAll, WAIT_MS)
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
async function probe(node: LocalNode, queues: readonly string[]): Promise<void> {
  const connection = await open(node.uri)
  const probeShare = async (index: number): Promise<void> => {
    const channel = await connection.createConfirmChannel()
    const share = shareOf(queues, index, CHANNELS)
    await Promise.all(share.map((queue) => publishUntilConfirmed(channel, queue)))

    for (const queue of share) {
      const message = await channel.get(queue)
      assert(message !== false, `${queue} is empty`)
      channel.ack(message)
    }
    await channel.close()
  }
  await Promise.all(Array.from({ length: CHANNELS }, (_, index) => probeShare(index)))
  await connection.close()
}

/** A queue rejects publishes while its new leader is still starting. */
function publishUntilConfirmed(channel: ConfirmChannel, queue: string): Promise<void> {
  const isConfirmed = (): Promise<boolean> =>
    new Promise((resolve) => {
      channel.sendToQueue(queue, Buffer.from('probe'), { persistent: true }, (error) => resolve(error === null))
    })
  return until(`${queue} confirms a message`, isConfirmed, WAIT_MS)
}

async function messageCount(node: LocalNode): Promise<number> {
  const rows = (await node.list('list_queues', ['messages'], WAIT_MS))?.rows as { messages: number }[] | undefined
  return (rows ?? []).reduce((sum, { messages }) => sum + messages, 0)
}
