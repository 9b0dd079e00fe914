/** After a merge, two queues of the losing side are one queue, whose length limit is too low for both. */
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { AmqpClient } from '../../packages/sim/src/clients/amqp-client.ts'
import { AUTOHEAL_SETTINGS, SimCluster } from '../../packages/sim/src/cluster/sim-cluster.ts'
import { consumeMethod } from '../../packages/sim/src/transactional/service-client.ts'
import { World } from '../../packages/sim/src/world/world.ts'

const LIMITED = { 'x-max-length': 2 }

/** One of two nodes, which is also one side of the partition. */
class Side {
  readonly cluster: SimCluster
  readonly id: string

  constructor(cluster: SimCluster, id: string) {
    this.cluster = cluster
    this.id = id
  }

  get node() {
    return this.cluster.nodes.get(this.id)
  }

  /** Sends on a new channel, and returns the methods and bodies that arrive within three seconds. */
  async send(send: (client: AmqpClient) => void) {
    const received: { kind: string; body: string }[] = []
    const client = new AmqpClient(this.node.application, {
      opened: () => {
        client.send(1, { kind: 'channel.open' })
        send(client)
      },
      received: (_channel, { kind }, content) => received.push({ kind, body: String(content?.body) }),
      closed: () => {},
    })
    await this.cluster.pass(3_000)
    return received
  }

  /** Declares the queue, and publishes each character of `bodies` with a confirm. */
  async fill(queue: string, bodies: string, table: object = LIMITED) {
    const flags = { passive: false, durable: true, exclusive: false, autoDelete: false, noWait: false }
    const received = await this.send((client) => {
      client.send(1, { kind: 'queue.declare', queue, ...flags, arguments: plainToTable(table) })
      client.send(1, { kind: 'tx.select' })
      for (const body of bodies) {
        const publish = { kind: 'basic.publish', exchange: '', routingKey: queue, mandatory: false, immediate: false }
        client.send(1, publish, { properties: { deliveryMode: 2 }, body: Buffer.from(body) })
        client.send(1, { kind: 'tx.commit' })
      }
    })
    expect(received.filter(({ kind }) => kind === 'tx.commit-ok')).toHaveLength(bodies.length)
  }

  async propose(command: object) {
    let outcome: object | undefined
    this.node.service.propose(command, (result) => {
      outcome = result
    })
    await this.cluster.poll('proposed', 60_000, () => outcome !== undefined)
    expect(outcome).toMatchObject({ ok: true })
  }

  change(name: string, facts: object) {
    const { uid, arguments: declared } = this.node.metadata.queue('/', name)
    return this.propose({ kind: 'changeQueue', uid, name, arguments: declared, forgets: true, ...facts })
  }

  async read(queue: string, table = {}): Promise<string> {
    const received = await this.send((client) => {
      client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 100, global: false })
      client.send(1, consumeMethod(queue, table))
    })
    const bodies = received.flatMap(({ kind, body }) => (kind === 'basic.deliver' ? [body] : []))
    return [...new Set(bodies)].sort().join('')
  }
}

type Step = (sides: { won: Side; lost: Side }) => Promise<unknown>

/** Runs `before`, and `during` in a partition, and then merges the sides. */
async function merged(before: Step, during: Step) {
  const cluster = new SimCluster(new World(1), AUTOHEAL_SETTINGS)
  await cluster.form({ onServing: () => {} }, 2)
  const [won, lost] = [new Side(cluster, 'a'), new Side(cluster, 'b')]
  await before({ won, lost })
  await cluster.settle('the mirrors are in sync')
  cluster.isolate(['b'])
  const isAlone = ({ node }: Side, other: Side) => node.isServing && !node.metadata.member(other.id).running
  await cluster.poll('both sides continue', 60_000, () => isAlone(won, lost) && isAlone(lost, won))
  await during({ won, lost })
  won.node.idleConnections = 99
  const { lineage } = won.node.metadata
  await cluster.pass(2 * AUTOHEAL_SETTINGS.heartbeatMs)
  cluster.network.healAll()
  await cluster.settle('merged')
  await cluster.pass(5_000)
  expect(lost.node.metadata.lineage).toBe(lineage)
  return { won, lost, reasons: () => lost.node.application.salvager.facts().map(({ reason }) => reason) }
}

const MIRRORED = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
const POLICY = { kind: 'setPolicy', vhost: '/', name: 'ha', pattern: '', applyTo: 'queues', priority: 0 }
const onLosingSide: Step = ({ lost }) => lost.fill('q', '12')
const onBothSides: Step = async ({ won }) => {
  await won.propose({ ...POLICY, definition: MIRRORED })
  await won.fill('q', '12')
}

test.each<[string, Step, Step]>([
  [
    "the winning side has taken the new name of the losing side's queue",
    onLosingSide,
    async ({ won, lost }) => {
      await won.fill('r', '')
      await lost.change('q', { name: 'r' })
      await lost.fill('q', '34')
    },
  ],
  [
    'the winning side has taken the new name, and the losing side has changed the next queue of the old name',
    onLosingSide,
    async ({ won, lost }) => {
      await won.fill('r', '')
      await lost.change('q', { name: 'r' })
      await lost.fill('q', '34', {})
      await lost.change('q', { arguments: plainToTable(LIMITED) })
    },
  ],
  [
    "the winning side's change overrides the losing side's rename",
    onBothSides,
    async ({ won, lost }) => {
      await won.change('q', { arguments: plainToTable({ ...LIMITED, 'x-max-priority': 1 }) })
      await lost.change('q', { name: 'r' })
      await lost.fill('q', '34')
    },
  ],
  [
    "the winning side has renamed a queue to the name of the losing side's new queue",
    onBothSides,
    async ({ won, lost }) => {
      await won.change('q', { name: 'r' })
      await lost.fill('r', '34')
    },
  ],
  [
    'the winning side has deleted a queue and given its name to another',
    async (sides) => {
      await onBothSides(sides)
      await sides.won.fill('r', '')
    },
    async ({ won, lost }) => {
      await won.propose({ kind: 'deleteQueue', vhost: '/', name: 'r', force: true })
      await won.change('q', { name: 'r' })
      await lost.fill('r', '34')
    },
  ],
  [
    'they are the name and the former name of one queue on the winning side',
    async () => {},
    async ({ won, lost }) => {
      await won.fill('q', '')
      await won.change('q', { name: 'r', forgets: false })
      await lost.fill('q', '12')
      await lost.fill('r', '34')
    },
  ],
])('the messages of two queues wait for a limit that holds them all, if %s', async (_, before, during) => {
  const { won, reasons } = await merged(before, during)
  const waiting = reasons()
  const [{ name }] = won.node.metadata.queues() // The oldest queue.
  await won.change(name, { arguments: plainToTable({ 'x-max-length': 4 }), forgets: false })
  await won.cluster.pass(20_000)
  expect([await won.read(name), reasons()]).toEqual(['1234', []])
  expect(waiting).toContainEqual(expect.stringContaining('max-length is 2, but was 4'))
})

test('an unlimited queue loses nothing if it keeps its name and gets the limit of the next queue of that name', async () => {
  const { won } = await merged(
    async ({ lost }) => {
      await lost.fill('first', '') // The first change is settled at once, but the declaration of `q` must stay recorded.
      await lost.fill('q', '123', {})
    },
    async ({ won, lost }) => {
      await won.fill('r', '')
      await lost.change('q', { name: 'r' })
      await lost.fill('q', '45', {})
      await lost.change('q', { arguments: plainToTable(LIMITED) })
    },
  )
  expect(won.node.metadata.queue('/', 'q').settings.messagesMax).toBe(2)
  await won.change('q', { arguments: [] })
  await won.cluster.pass(20_000)
  expect(await won.read('q')).toBe('12345')
})

test('the messages of two queues are republished at once if a rename keeps the queues apart', async () => {
  const { won, reasons } = await merged(onLosingSide, async ({ lost }) => {
    await lost.change('q', { name: 'r' })
    await lost.fill('q', '34')
  })
  expect([reasons(), await won.read('r'), await won.read('q')]).toEqual([[], '12', '34'])
})

test("the messages of two streams wait until the stream's retention holds them all", async () => {
  const stream = (bytes: number) => ({ 'x-queue-type': 'stream', 'x-max-length-bytes': bytes })
  const { won } = await merged(
    ({ lost }) => lost.fill('s', '12', { ...stream(1_000), 'x-initial-cluster-size': 1 }),
    async ({ won, lost }) => {
      await won.fill('r', '')
      await lost.change('s', { name: 'r' })
      await lost.fill('s', '34', { ...stream(1_000), 'x-initial-cluster-size': 1 })
    },
  )
  const read = () => won.read('s', { 'x-stream-offset': 'first' })
  expect(await read()).toBe('12')
  await won.change('s', { arguments: plainToTable(stream(2_000)) })
  await won.cluster.pass(5_000)
  expect(await read()).toBe('1234')
})
