/** A policy gives the queue of a shared subscription message groups, which stay with the members that hold them. */
import { expect, test } from 'vitest'
import { failNodeA } from '../../session/test-support/test-channel.ts'
import { MqttWorld } from '../test-support/test-client.ts'

const FILTER = '$share/g/t'
const GROUPS = { 'message-group-key': 'amq.routing-key' }
const IMPLEMENTATION_SPECIFIC_ERROR = 0x83

/** Node `a` leads the queue. A member on `c` holds the first of two messages, and another member waits on `b`. */
async function open(policy: object = GROUPS) {
  const world = await MqttWorld.open(5, {}, ['a', 'b', 'c'])
  const { cluster } = world
  const rule = { pattern: '', applyTo: 'queues', priority: 0, definition: JSON.stringify(policy) }
  await cluster.commit({ kind: 'setPolicy', vhost: '/', name: 'groups', ...rule })
  await (await world.subscriber(FILTER, 1)).disconnect()
  const holder = await world.subscriber(FILTER, 1, { node: 'c', properties: { receiveMaximum: 1 } })
  for (const payload of ['1', '2']) await world.publish('t', payload, { qos: 1 })
  expect(await holder.messages()).toEqual(['t 1'])
  const other = await world.subscriber(FILTER, 1, { node: 'b' })
  const [queue] = cluster.node('a').metadata.current.queues()
  expect(queue.leader).toBe('a')
  return { cluster, holder, other, uid: queue.uid }
}

const CHANGES: Readonly<Record<string, (scene: Awaited<ReturnType<typeof open>>) => Promise<void>>> = {
  'a transfer': ({ cluster, uid }) => cluster.commit({ kind: 'transferLeader', uid, to: 'b' }),
  'a transfer to its node': ({ cluster, uid }) => cluster.commit({ kind: 'transferLeader', uid, to: 'c' }),
  'a failover': ({ cluster }) => failNodeA(cluster),
  'a broken lane': async ({ cluster }) => {
    cluster.network.break('a', 'c')
    await cluster.pass(2_000)
    cluster.network.connect('a', 'c')
  },
}

test.each(Object.keys(CHANGES))('a group stays with its holder across %s', async (change) => {
  const scene = await open()
  const { cluster, holder, other } = scene
  await CHANGES[change]?.(scene)
  await cluster.pass(30_000)
  expect([await holder.messages(), await other.messages()]).toEqual([[], []])
  holder.send({ cmd: 'puback', messageId: 1 })
  expect([...(await holder.messages()), ...(await other.messages())]).toEqual(['t 2'])
})

test('a holder that disconnects after a transfer returns its group in order, and is forgotten', async () => {
  const { cluster, holder, other, uid } = await open()
  await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
  await cluster.pass(3_000)
  await holder.vanish()
  expect(await other.messages()).toEqual(['t 1', 't 2'])
  expect(cluster.node('c').broker.directory.claims.holders.size).toBe(0)
})

test.each([false, true])(
  'a holder that is cut off from the leader is disconnected before its group is reassigned (unsubscribed: %s)',
  async (isUnsubscribed) => {
    const { cluster, holder, other } = await open()
    if (isUnsubscribed) holder.send({ cmd: 'unsubscribe', messageId: 2, unsubscriptions: [FILTER] })
    await holder.all()
    cluster.network.break('a', 'c')
    await cluster.pass(16_000)
    await holder.expectClosed(IMPLEMENTATION_SPECIFIC_ERROR)
    expect(await other.messages()).toEqual([])
    await cluster.pass(5_000)
    expect(await other.messages()).toEqual(['t 1', 't 2'])
  },
)

test.each([
  [GROUPS, ['disconnect']],
  [{ 'max-length': 10 }, []],
])('an isolated node disconnects a member only if it holds a group (%j)', async (policy, expected) => {
  const { cluster, holder } = await open(policy)
  cluster.node('c').broker.abortGroupHolders()
  expect(await holder.messages()).toEqual(expected)
})
