// Measures how misbehaving clients and peers affect two nodes with a backlog. For each phase it prints the longest
// event loop stall, the peak memory, and the confirm latency of 2,000 messages per second through another queue.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createConnection, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { logIn, RawClient } from '@warren/testkit/clients'
import { type LocalNode, queueFacts, residentMib, runPerf, startCluster, until } from '@warren/testkit/nodes'
import { connect, type GetMessage } from 'amqplib'
import { readFlags, stop, wholeNumber } from '../command-line.ts'
import { StallWatch } from './scale/stall-watch.ts'

const HELD = 1_000_000
const SEARCHED = 1_000_000
const SEARCH_PAIRS = 3
const MIRRORED = 2_000_000
const STOPPED_MS = 8_000
/** A deletion is confirmed before its messages have been released. */
const LET_GO_MS = 3_000
const PHASE_MS_MAX = 300_000
const LARGE_BYTES = 100 * 1024 * 1024
/** A message is paged out after three idle seconds. Listing its queue reads it, which restarts that time. */
const IDLE_MS = 4_000
const PARTS = ['consumers', 'replicas', 'large', 'search']
const BESIDE = ['--queue', 'beside', '--durable', '--persistent', '--confirm', '200', '--rate', '2000']

const USAGE = `Usage: npm run bench -- pressure [--messages N] [--size BYTES] [--only ${PARTS.join('|')}]
Default 10,000,000 messages, at least ${2 * HELD}, of 256 bytes`

const flags = readFlags(USAGE, {
  messages: { type: 'string', default: '10000000' },
  size: { type: 'string', default: '256' },
  only: { type: 'string' },
})
const messages = wholeNumber(flags.messages, { min: 2 * HELD, max: 100_000_000, usage: USAGE })
wholeNumber(flags.size, { min: 16, max: 65_536, usage: USAGE })
const parts = flags.only === undefined ? PARTS : [flags.only]
if (!parts.every((part) => PARTS.includes(part))) stop(USAGE)

const cluster = await startCluster(2, { joined: true })
const [home, other] = [cluster.node(1), cluster.node(2)]
const watch = new StallWatch(cluster.nodes)
try {
  await phase('nothing else', home, () => sleep(STOPPED_MS))
  if (parts.includes('large')) await largeMessages()
  if (parts.includes('large')) await changedLargeMessages()
  if (parts.includes('consumers')) await consumers()
  if (parts.includes('replicas')) await replicas()
  if (parts.includes('search')) await search()
} finally {
  await watch.stop()
  await cluster.close()
}

/** Each queue's leader is `home`. Its publisher and its consumer use `via`. */
async function largeMessages(): Promise<void> {
  const body = Buffer.alloc(LARGE_BYTES, randomBytes(1021))
  for (const { queue, via, persistent, type } of [
    { queue: 'transient', via: home, persistent: false, type: 'classic' },
    { queue: 'persistent', via: home, persistent: true, type: 'classic' },
    { queue: 'forwarded', via: other, persistent: true, type: 'classic' },
    { queue: 'replicated', via: other, persistent: true, type: 'quorum' },
  ]) {
    const [declaring, connection] = [await connect(home.uri), await connect(via.uri)]
    await (await declaring.createChannel()).assertQueue(queue, { arguments: { 'x-queue-type': type } })
    const channel = await connection.createConfirmChannel()
    const publish = (): Promise<void> => {
      channel.sendToQueue(queue, body, { persistent })
      return channel.waitForConfirms()
    }
    const receive = async (): Promise<void> => {
      const delivery = Promise.withResolvers<Buffer | undefined>()
      const { consumerTag } = await channel.consume(queue, (got) => delivery.resolve(got?.content), { noAck: true })
      if (!(await delivery.promise)?.equals(body)) throw new Error(`the message from '${queue}' has a wrong body`)
      await channel.cancel(consumerTag)
    }
    await phase(`100 MiB, ${queue}: published and delivered`, home, () => Promise.all([receive(), publish()]))
    await phase(`100 MiB, ${queue}: published, paged out, and delivered`, home, async () => {
      await publish()
      const isPagedOut = async (): Promise<boolean> =>
        (await sleep(IDLE_MS).then(() => count(queue, 'messages_ram'))) === 0
      await until('it is paged out', isPagedOut, PHASE_MS_MAX)
      await receive()
    })
    await channel.deleteQueue(queue)
    await Promise.all([declaring.close(), connection.close()])
  }
}

/** The operations that change a message's headers, or keep it for a commit. */
async function changedLargeMessages(): Promise<void> {
  const body = Buffer.alloc(LARGE_BYTES, randomBytes(1021))
  const connection = await connect(home.uri)
  const channel = await connection.createConfirmChannel()
  const deadLettering = { deadLetterExchange: '', deadLetterRoutingKey: 'dead' }
  await channel.assertQueue('counted', { arguments: { 'x-queue-type': 'quorum' }, ...deadLettering })
  await channel.assertQueue('dead')
  const take = async (queue: string): Promise<GetMessage> => {
    for (;;) {
      const message = await channel.get(queue)
      if (message === false) await sleep(50)
      else if (message.content.equals(body)) return message
      else throw new Error(`the message from '${queue}' has a wrong body`)
    }
  }
  await phase('100 MiB, quorum: taken, requeued and redelivered', home, async () => {
    channel.sendToQueue('counted', body, { persistent: true })
    channel.nack(await take('counted'))
    const delivery = Promise.withResolvers<unknown>()
    const { consumerTag } = await channel.consume('counted', delivery.resolve)
    await delivery.promise
    await channel.cancel(consumerTag)
  })
  await phase('100 MiB, quorum: dead-lettered', home, async () => {
    channel.nackAll(false)
    channel.ack(await take('dead'))
  })
  await phase('100 MiB: published in a transaction', home, async () => {
    const client = await RawClient.open(home.options.amqpPort)
    await logIn(client)
    client.send(1, { kind: 'channel.open' }, { kind: 'tx.select' })
    client.publish(1, { routingKey: 'dead', body })
    client.send(1, { kind: 'tx.commit' })
    channel.ack(await take('dead'))
    client.destroy()
  })
  for (const queue of ['counted', 'dead']) await channel.deleteQueue(queue)
  await connection.close()
}

async function consumers(): Promise<void> {
  const queue = 'deep'
  await fill(queue, messages)
  for (const [where, node] of [
    ['at its node', home],
    ['at another', other],
  ] as const) {
    const socket = await consumeWithoutLimit(node, queue)
    await phase(`a consumer ${where} reads nothing`, home, () => sleep(STOPPED_MS))
    await phase('it takes a million', home, async () => {
      socket.resume()
      await until('it has them', async () => (await count(queue, 'messages_unacknowledged')) >= HELD, PHASE_MS_MAX)
      socket.pause()
    })
    await phase(`it dies with ${await count(queue, 'messages_unacknowledged')}`, home, async () => {
      socket.destroy()
      await until('all are back', async () => (await count(queue, 'messages_ready')) === messages, PHASE_MS_MAX)
    })
  }
  const most = ['--publishers', '0', '--prefetch', '0', '--multiple-ack', '50', '--messages', String(messages - HELD)]
  await phase('a consumer without a limit takes most', home, () => runPerf([...on(home, queue), ...most]).done)
  const left = await count(queue, 'messages')
  await phase(`${left} are purged`, home, () => home.control('purge_queue', [queue], PHASE_MS_MAX))
}

async function replicas(): Promise<void> {
  const queue = 'mirrored'
  await home.control('set_policy', ['two', `^${queue}$`, '{"ha-mode":"all","ha-sync-mode":"automatic"}'])
  await fill(queue, MIRRORED)
  await phase(`the mirror is killed, and returns with ${MIRRORED}`, home, () => killAndStart(other, queue))
  await phase('the leader is killed, and returns', other, () => killAndStart(home, queue))
  await phase('a publisher without confirms, and a mirror that is frozen', undefined, async () => {
    home.signal('SIGSTOP')
    const publisher = runPerf([...on(other, queue), '--consumers', '0', '--size', flags.size, '--persistent'])
    await sleep(STOPPED_MS)
    home.signal('SIGCONT')
    publisher.stop()
    await publisher.done
  })
  await untilInSync(other, queue, 1)
  const deleted = `it is deleted with ${await count(queue, 'messages')}`
  await phase(deleted, home, async () => {
    await other.control('delete_queue', [queue], PHASE_MS_MAX)
    await sleep(LET_GO_MS)
  })
}

/** Pairs of phases without and with searches, so that the other queue's p99 can be compared beside the same backlog. */
async function search(): Promise<void> {
  const queue = 'searched'
  await fill(queue, SEARCHED, ['--properties'])
  const connection = await connect(home.uri)
  const channel = await connection.createConfirmChannel()
  channel.sendToQueue(queue, Buffer.from('last'), { messageId: 'last', persistent: true })
  await channel.waitForConfirms()
  await connection.close()

  const searchRepeatedly = async (): Promise<void> => {
    const startedMs = performance.now()
    let searches = 0
    for (; performance.now() - startedMs < STOPPED_MS; searches += 1) {
      const answer = await home.control('find_message', [], PHASE_MS_MAX, { 'message-id': 'last', seconds: 45 })
      if (answer?.rows.length !== 1) throw new Error('the search has not reached the last message')
    }
    console.error(`${searches} searches, ${Math.round((performance.now() - startedMs) / searches)} ms each`)
  }
  for (let pair = 0; pair < SEARCH_PAIRS; pair += 1) {
    await phase('no search', home, () => sleep(STOPPED_MS))
    await phase(`${SEARCHED} messages are searched by id`, home, searchRepeatedly)
  }
  await home.control('delete_queue', [queue], PHASE_MS_MAX)
}

/** `beside` is the node that serves the other queue during the phase. */
async function phase(name: string, beside: LocalNode | undefined, action: () => Promise<unknown>): Promise<void> {
  const highestMib = cluster.nodes.map(() => 0)
  const sampler = setInterval(() => {
    for (const [i, { processId, isRunning }] of cluster.nodes.entries()) {
      if (isRunning && processId !== undefined) highestMib[i] = Math.max(highestMib[i] ?? 0, residentMib(processId))
    }
  }, 100)
  const load = beside === undefined ? undefined : runPerf(['--uri', beside.uri, ...BESIDE])
  try {
    await watch.phase(name, action)
  } finally {
    clearInterval(sampler)
    load?.stop()
  }
  const latency = (await load?.done)?.confirmLatencyMs
  const noticed = latency
    ? `; another queue's confirms p50 ${latency.p50}, p99 ${latency.p99}, max ${latency.max} ms`
    : ''
  console.error(`    memory at most ${highestMib.map(Math.round).join(' / ')} MiB${noticed}`)
}

async function fill(queue: string, count: number, options: readonly string[] = []): Promise<void> {
  const load = ['--consumers', '0', '--size', flags.size, '--persistent', '--confirm', '2000', ...options]
  const filling = [...on(home, queue), ...load, '--messages', String(count)]
  await phase(`${count} messages come`, home, () => runPerf(filling).done)
}

function on({ uri }: LocalNode, queue: string): readonly string[] {
  return ['--uri', uri, '--queue', queue, '--durable', '--no-delete']
}

/** Returns the consumer's paused socket. Data read from it is discarded. */
async function consumeWithoutLimit({ options }: LocalNode, queue: string): Promise<Socket> {
  const socket = createConnection({ port: options.amqpPort, host: '127.0.0.1' })
  await once(socket, 'connect')
  const client = new RawClient(socket)
  await logIn(client)
  socket.removeAllListeners('data').pause()
  const plain = { noLocal: false, noAck: false, exclusive: false, noWait: false, arguments: [] }
  client.send(1, { kind: 'channel.open' }, { kind: 'basic.consume', queue, consumerTag: 'greedy', ...plain })
  return socket
}

async function killAndStart(node: LocalNode, queue: string): Promise<void> {
  const survivor = node === home ? other : home
  await node.kill()
  await untilInSync(survivor, queue, 0)
  node.start()
  await node.ready(PHASE_MS_MAX)
  await untilInSync(survivor, queue, 1)
}

async function untilInSync(asked: LocalNode, queue: string, mirrors: number): Promise<void> {
  const areInSync = async (): Promise<boolean> => {
    const inSync = (await queueFacts(asked, queue, 'synchronised_mirrors'))?.synchronised_mirrors
    return Array.isArray(inSync) && inSync.length === mirrors
  }
  await until(`${mirrors} mirrors are in sync`, areInSync, PHASE_MS_MAX)
}

async function count(queue: string, column: string): Promise<number> {
  return Number((await queueFacts(home, queue, column))?.[column])
}
