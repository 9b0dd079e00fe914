// Kills a node with SIGKILL while message bodies are paged out and in. Two queues share each message of a backlog, and
// their consumers acknowledge in any order. Every confirmed, unacknowledged message must survive, intact and in order.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { RestartLedger } from '@warren/fakes/ledger'
import { SeededRandom } from '@warren/kernel'
import type { ConsumeMessage } from 'amqplib'
import { ConfirmedLoad, open } from '../clients/index.ts'
import { type LocalNode, startCluster } from '../nodes/index.ts'

const QUEUES = ['paged', 'paged.copies'] as const
/** Each start of the node picks one of these as `message_memory_limit`. */
const LIMITS = ['1MiB', '8MiB', '64MiB'] as const
const ROUND_MS_MAX = 12_000
const PREFETCH = 300
/** Above this backlog, most messages are acknowledged. */
const BACKLOG_MAX = 10_000
const LARGE_EVERY = 300

interface PagedKillsOptions {
  readonly rounds: number
  readonly seed: number
  readonly log?: (text: string) => void
}

interface PagedKillsTotals {
  readonly kills: number
  readonly confirmed: number
  readonly acknowledged: number
  /** The total number of messages that were checked after restarts. */
  readonly readBack: number
}

/** Starts and closes its own node. Throws on the first violation. */
export async function pagedKills({ rounds, seed, log }: PagedKillsOptions): Promise<PagedKillsTotals> {
  const random = new SeededRandom(seed)
  const folder = mkdtempSync(join(tmpdir(), 'warren-paged-'))
  const config = join(folder, 'warren.conf')
  const limitMemory = (): void => {
    writeFileSync(config, `message_memory_limit = ${LIMITS[Math.floor(random.next() * LIMITS.length)]}\n`)
  }
  limitMemory()
  const cluster = await startCluster(1, { joined: false, flags: ['--config', config] })
  const node = cluster.node(1)
  const ledgers = QUEUES.map((name) => new RestartLedger(name))
  const load = new ConfirmedLoad(QUEUES[0], { bodyBytes, copiesTo: QUEUES.slice(1) })
  let readBack = 0
  try {
    await declare(node)
    for (let round = 1; round <= rounds; round += 1) {
      await load.start(node.uri)
      const consumers = await Promise.all(ledgers.map((ledger) => acknowledgeSome(node.uri, ledger, random)))
      await sleep(random.next() * ROUND_MS_MAX)
      await node.kill()
      await Promise.all([load.stop(), ...consumers.map(({ ended }) => ended)])
      limitMemory()
      node.start()
      await node.ready()
      for (const ledger of ledgers) {
        const numbers = await takeAll(node.uri, ledger, random)
        ledger.check(numbers.all, load.confirmed)
        for (const number of numbers.acknowledged) ledger.gone.add(number)
        readBack += numbers.all.length
      }
      if (round % 10 === 0) log?.(`${round} kills, ${load.confirmed.size} confirmed, ${readBack} read back`)
    }
  } catch (error) {
    throw new Error(`seed ${seed}: the end of the node's log:\n${node.logTail()}`, { cause: error })
  } finally {
    await cluster.close()
    rmSync(folder, { recursive: true })
  }
  const acknowledged = ledgers.reduce((sum, { gone }) => sum + gone.size, 0)
  return { kills: rounds, confirmed: load.confirmed.size, acknowledged, readBack }
}

/** Most bodies have some KiB, so that each run fills segments. A few are large enough to take a whole page. */
function bodyBytes(number: number): number {
  return number % LARGE_EVERY === 0 ? 200_000 : 1000 + ((number * 7919) % 60_000)
}

async function declare(node: LocalNode): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  for (const queue of QUEUES) await channel.assertQueue(queue, { durable: true })
  await connection.close()
}

/** Consumes until the node is killed, which resolves `ended`. Every third message stays unacknowledged. */
async function acknowledgeSome(
  uri: string,
  { queue: name, unsure }: RestartLedger,
  random: SeededRandom,
): Promise<{ readonly ended: Promise<void> }> {
  const connection = await open(uri)
  const channel = await connection.createChannel()
  await channel.prefetch(PREFETCH)
  const ended = new Promise<void>((resolve) => connection.once('close', () => resolve()))
  await channel.consume(name, (message) => {
    if (message === null || random.next() < 1 / 3) return
    unsure.add(numberOf(message))
    channel.ack(message)
  })
  return { ended }
}

/** Reads all ready messages and acknowledges some of them. The acknowledgements are on disk when this returns. */
async function takeAll(
  uri: string,
  { queue: name }: RestartLedger,
  random: SeededRandom,
): Promise<{ readonly all: readonly number[]; readonly acknowledged: readonly number[] }> {
  const connection = await open(uri)
  const channel = await connection.createConfirmChannel()
  const { messageCount } = await channel.checkQueue(name)
  const all: number[] = []
  const acknowledged: number[] = []
  const share = messageCount > BACKLOG_MAX ? 0.8 : 0.2
  const unacked: ConsumeMessage['fields'][] = []
  if (messageCount > 0) {
    await new Promise<void>((resolve, reject) => {
      connection.once('close', () => reject(new Error(`${name}: the connection closed after ${all.length} messages`)))
      void channel.consume(name, (message) => {
        if (message === null) return reject(new Error('the consumer was cancelled'))
        all.push(numberOf(message))
        if (random.next() < share) {
          acknowledged.push(numberOf(message))
          unacked.push(message.fields)
        }
        if (all.length === messageCount) resolve()
      })
    })
  }
  for (const fields of unacked) channel.ack({ fields } as Parameters<typeof channel.ack>[0])
  // Once a later persistent publish is confirmed, the acks are on disk too.
  await channel.assertQueue('barrier', { durable: true })
  channel.sendToQueue('barrier', Buffer.from('barrier'), { persistent: true })
  await channel.waitForConfirms()
  await channel.purgeQueue('barrier')
  connection.removeAllListeners('close')
  await connection.close()
  return { all, acknowledged }
}

/** Throws if the body differs from the published one. */
function numberOf({ content }: ConsumeMessage): number {
  const number = Number.parseInt(content.toString('latin1', 0, 16), 10)
  const isWhole = content.length === bodyBytes(number) && content.at(-1) === 'x'.charCodeAt(0)
  if (!isWhole) throw new Error(`message ${number} has changed: ${content.length} bytes`)
  return number
}
