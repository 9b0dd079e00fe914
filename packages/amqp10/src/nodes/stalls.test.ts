import { plainToTable } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { eventsOf, openStalling, passSlowly } from '../../../amqp/test-support/stalling-cluster.ts'
import { consumeOf } from '../../../amqp/test-support/test-client.ts'
import { connect } from '../../test-support/connect.ts'

const SETTLED = { 4: true }

test("a receiver, and settled messages, wait for their queue's stalled node", async () => {
  const { cluster, stall, resume } = await openStalling()
  const client = await connect(cluster)
  const [sender, receiver] = [client.sender('/queues/q'), client.receiver('/queues/q')]
  await client.events()

  cluster.node('a').lanes.hold('c')
  client.send(sender, { value: 'in transit' }, SETTLED)
  await stall('c')
  client.send(sender, { value: 'absent' }, SETTLED)
  client.flow(receiver, 10)
  expect(await client.events()).toEqual([])
  await resume('c')

  expect(await client.events()).toEqual([expect.stringContaining('in transit'), expect.stringContaining('absent')])
})

/** The outcomes and causes of the nacks and drops that node a records from now on. */
function refusalsOf(cluster): string[] {
  const refusals: string[] = []
  cluster.node('a').broker.refusals.watch(({ outcome, cause }) => refusals.push(`${outcome} ${cause}`))
  return refusals
}

describe.each([
  ['queue', {}],
  ['mirrored queue', { mirrors: ['b'] }],
  ['stream', { table: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 } }],
])('a message in transit to a %s whose node stalls', (_, facts) => {
  async function sendIntoStall(fields) {
    const opened = await openStalling(facts)
    const { cluster } = opened
    const client = await connect(cluster)
    const sender = client.sender('/queues/q')
    await client.events()
    const refusals = refusalsOf(cluster)

    cluster.node('a').lanes.hold('c')
    client.send(sender, { value: 'in transit' }, fields)
    await cluster.quiet()
    cluster.network.break('a', 'c')
    await passSlowly(cluster, 17_000)
    return { cluster, refusals }
  }

  test('counts as no nack if it is settled, and arrives', async () => {
    const { cluster, refusals } = await sendIntoStall(SETTLED)
    cluster.node('a').lanes.release('c')
    cluster.network.connect('a', 'c')
    await cluster.pass(2000)

    expect(refusals).toEqual([])
    const reader = await cluster.open('c')
    await reader.channel(1)
    await reader.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 10, global: false })
    const table = 'table' in facts ? { 'x-stream-offset': 'first' } : {}
    await reader.call(1, consumeOf('q', 't', { arguments: plainToTable(table) }))
    expect(await eventsOf(reader)).toEqual([expect.stringContaining('in transit')])
  })

  test('is nacked if it is unsettled', async () => {
    const { refusals } = await sendIntoStall({})
    expect(refusals).toEqual([expect.stringMatching(/^nack /)])
  })

  test('counts as dropped if it is settled, and can be neither delivered nor saved', async () => {
    const { cluster, refusals } = await sendIntoStall(SETTLED)
    vi.spyOn(cluster.node('a').directory.dispatcher.waiting, 'keep').mockReturnValue(false)
    await cluster.stopApp('a')
    expect(refusals.filter((refusal) => !refusal.startsWith('close'))).toEqual([expect.stringMatching(/^drop /)])
  })
})

test('a replaced leader holds a settled message until it reaches the next one, and nacks an unsettled one', async () => {
  const { cluster } = await openStalling({ leader: 'a', mirrors: ['c'] })
  const client = await connect(cluster)
  const sender = client.sender('/queues/q')
  await client.events()
  const refusals = refusalsOf(cluster)
  const [{ uid }] = cluster.node('a').metadata.current.queues('/')

  cluster.node('a').lanes.hold('c')
  client.send(sender, { value: 'row 1' }, SETTLED)
  client.send(sender, { value: 'row 2' })
  await cluster.quiet()
  cluster.shared.commit({ kind: 'transferLeader', uid, to: 'c' })
  await cluster.quiet()
  cluster.network.break('a', 'c')
  await passSlowly(cluster, 17_000)
  cluster.node('a').lanes.release('c')
  cluster.network.connect('a', 'c')
  await cluster.pass(2000)

  expect(refusals).toEqual(['nack leaderUnreachable'])
  await client.events()
  client.flow(client.receiver('/queues/q'), 10)
  const deliveries = (await client.events()).filter((event) => event.includes('row'))
  expect(deliveries).toEqual([expect.stringContaining('row 1')])
})

test.each(['end', 'close'])(
  '%s is answered when the settled messages have reached their queue (CLOSE-1)',
  async (name) => {
    const { cluster } = await openStalling()
    const client = await connect(cluster)
    const sender = client.sender('/queues/q')
    await client.events()

    cluster.node('a').lanes.hold('c')
    client.send(sender, { value: 'row' }, SETTLED)
    client.frame(name, [])
    await client.read()
    expect(client.frames.at(-1).name).not.toBe(name)

    cluster.node('a').lanes.release('c')
    await client.read()
    expect(client.frames.at(-1).name).toBe(name)
  },
)

test('no end follows the close by an operator while the session waits for its queue', async () => {
  const { cluster } = await openStalling()
  const client = await connect(cluster)
  const sender = client.sender('/queues/q')
  await client.events()

  cluster.node('a').lanes.hold('c')
  client.send(sender, { value: 'row' }, SETTLED)
  client.frame('end', [])
  await client.read()
  cluster.node('a').broker.closeConnections('by an operator', 'closedByOperator')
  await client.read()
  expect(client.frames.at(-1).name).toBe('close')

  cluster.node('a').lanes.release('c')
  await client.read()
  expect(client.frames.at(-1).name).toBe('close')
})
