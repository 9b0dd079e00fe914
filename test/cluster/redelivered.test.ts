// What is marked redelivered when the node that leads a queue is killed: all that a client has seen, and nothing else. The clients use another node.
import type { Socket } from 'node:net'
import { open } from '@warren/testkit/clients'
import { type LocalNode, type ProcessCluster, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import type { ConsumeMessage } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ProcessCluster
let leader: LocalNode
let other: LocalNode

beforeAll(async () => {
  cluster = await startCluster(3, { joined: true })
  leader = cluster.node(1)
  other = cluster.node(3)
  const mirrored = { 'ha-mode': 'nodes', 'ha-params': [leader.name, cluster.node(2).name] }
  await leader.mustCtl('set_policy', 'ha', '^ha\\.', JSON.stringify(mirrored))
})
afterAll(() => cluster.close())

async function fill(queue: string, count: number): Promise<void> {
  const there = await open(leader.uri)
  await (await there.createChannel()).assertQueue(queue, { durable: true })
  await there.close()
  const connection = await open(other.uri)
  const channel = await connection.createConfirmChannel()
  for (let i = 0; i < count; i += 1) channel.sendToQueue(queue, Buffer.from(`${i}`), { persistent: true })
  await channel.waitForConfirms()
  await connection.close()
}

/** Reads, and acknowledges the first so many, until it has its hands full and the leader is killed; the messages that the client has seen. */
async function readUntilKilled(queue: string, prefetch: number, acks: number): Promise<ReadonlySet<string>> {
  const connection = await open(other.uri)
  const channel = await connection.createChannel()
  channel.on('error', () => undefined)
  const seen = new Set<string>()
  const enough = acks + prefetch
  let isOver = false
  await channel.prefetch(prefetch)
  await channel.consume(queue, (message) => {
    if (message === null || isOver) return
    seen.add(message.content.toString())
    if (seen.size <= acks) channel.ack(message)
    if (seen.size !== enough) return
    isOver = true
    void leader.kill()
  })
  await until('the leader is killed', () => isOver)
  const { stream } = connection.connection as unknown as { readonly stream: Socket }
  stream.destroy(new Error('dropped by the test')) // Without an error, amqplib would keep its heartbeat timers.
  await leader.kill() // Waits for its end.
  return seen
}

/** Whatever is left: its text, and whether it was marked. */
async function rest(queue: string): Promise<ReadonlyMap<string, boolean>> {
  const connection = await open(other.uri)
  const channel = await connection.createChannel()
  const marks = new Map<string, boolean>()
  const { messageCount } = await channel.checkQueue(queue)
  const taken = (message: ConsumeMessage | null) => {
    if (message !== null) marks.set(message.content.toString(), message.fields.redelivered)
  }
  await channel.consume(queue, taken, { noAck: true })
  await until('all is read', () => marks.size === messageCount)
  await connection.close()
  return marks
}

/** The next leader of a mirrored queue, or the old one come back. */
async function leadsAgain(queue: string): Promise<void> {
  if (!queue.startsWith('ha.')) {
    leader.start()
    await leader.ready()
  }
  await until(`${queue} is led`, async () => (await queueFacts(other, queue, 'state'))?.state === 'running')
}

for (const queue of ['plain', 'ha.mirrored']) {
  test(`${queue}: seven of 50 were handed out, those are marked that come again`, async () => {
    await fill(queue, 50)
    if (queue.startsWith('ha.')) {
      await until('the mirror is in sync', async () => {
        const facts = await queueFacts(other, queue, 'synchronised_mirrors')
        return (facts?.synchronised_mirrors as readonly string[] | undefined)?.length === 1
      })
    }
    const seen = await readUntilKilled(queue, 5, 2)
    await leadsAgain(queue)
    const left = await rest(queue)
    expect([...left].filter(([text, isMarked]) => isMarked !== seen.has(text))).toEqual([])
    expect(left.size).toBeGreaterThanOrEqual(48)
    if (queue.startsWith('ha.')) await restarted()
  })

  test(`${queue}: what was read at full speed comes marked, most of the rest does not`, async () => {
    await fill(queue, 10_000)
    const seen = await readUntilKilled(queue, 100, 2_000)
    await leadsAgain(queue)
    const left = await rest(queue)
    expect([...seen].filter((text) => left.get(text) === false)).toEqual([])
    expect([...left.values()].filter((isMarked) => isMarked).length).toBeLessThan(5_000)
    if (queue.startsWith('ha.')) await restarted()
  })
}

async function restarted(): Promise<void> {
  leader.start()
  await leader.ready()
}
