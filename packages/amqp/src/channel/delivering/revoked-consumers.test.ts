import { type AuthBackend, CachedPermissions, type Question } from '@warren/auth'
import { REPLY_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { closeText, consumeOf, type TestClient } from '../../../test-support/test-client.ts'

const HOLDS_MS = 4_000
/** Long enough for a cached answer to be replaced and for the next check. */
const LATER_MS = 15_000

interface Subscribed {
  readonly cluster: BrokerCluster
  readonly client: TestClient
  /** Returns undefined while the backend is unreachable. */
  readonly service: { answer: (question: Question) => boolean | undefined }
}

/** User `ann` of an external backend consumes from `queue` on channel 1. */
async function subscribed(queue: string): Promise<Subscribed> {
  const service: Subscribed['service'] = { answer: () => true }
  const backend: AuthBackend = {
    logIn({ user }, done) {
      const permissions = new CachedPermissions({
        ask: (question, answer) => queueMicrotask(() => answer(service.answer(question))),
        clock: cluster.time,
        holdsMs: HOLDS_MS,
        changed() {},
      })
      done({ kind: 'accepted', name: user, tags: [], permissions })
    },
  }
  const steps = (['internal', backend] as const).map((authn) => ({ authn, authz: [] }))
  const cluster: BrokerCluster = await BrokerCluster.open(['a'], {}, steps)
  const client = await cluster.open('a', { user: 'ann', heartbeat: 0 })
  await client.channel(1)
  await client.declareQueue(1, 'q')
  await client.call(1, consumeOf(queue, 'c', { noAck: queue === REPLY_QUEUE }))
  return { cluster, client, service }
}

test('a revoked read permission closes the channel and requeues its messages', async () => {
  const { cluster, client, service } = await subscribed('q')
  client.publish(1, 'q', 'kept')
  expect(await client.kinds()).toEqual(['basic.deliver'])
  service.answer = ({ kind }) => kind === 'vhost'
  await cluster.pass(LATER_MS)
  expect((await client.all()).map(closeText)).toEqual([
    "channel 0/0: 403 ACCESS_REFUSED - access to queue 'q' in vhost '/' has expired or was revoked for user 'ann'",
  ])
  const other = await cluster.open()
  await other.channel(1)
  expect(String((await other.call(1, { kind: 'basic.get', queue: 'q', noAck: true })).body)).toBe('kept')
})

test.each(['q', REPLY_QUEUE])('revoked access to the vhost ends a consumer of %s', async (queue) => {
  const { cluster, client, service } = await subscribed(queue)
  service.answer = ({ kind }) => kind !== 'vhost'
  await cluster.pass(LATER_MS)
  expect((await client.all()).map(closeText)).toEqual([expect.stringContaining("access to vhost '/' has expired")])
})

test.each([
  ['confirms the permission', true],
  ['is unreachable', undefined],
])('a consumer continues while the backend %s', async (_, answer) => {
  const { cluster, client, service } = await subscribed('q')
  service.answer = () => answer
  await cluster.pass(LATER_MS)
  expect(await client.kinds()).toEqual([])
})

test.each([
  ['cleared', { kind: 'clearPermissions' }, ['channel.close']],
  ['narrowed', { kind: 'setPermissions', configure: '.*', write: '.*', read: '^other$' }, ['channel.close']],
  ['changed elsewhere', { kind: 'setPermissions', configure: '', write: '', read: '^q$' }, ['basic.deliver']],
])('a message that is published after permissions were %s follows the new ones', async (_, change, expected) => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  await cluster.addUser('ann', { configure: '.*', write: '.*', read: '.*' })
  const [consumer, publisher] = [await cluster.open('b', { user: 'ann' }), await cluster.open('a')]
  for (const client of [consumer, publisher]) await client.channel(1)
  await publisher.declareQueue(1, 'q')
  await consumer.call(1, consumeOf('q', 'c', { noAck: true }))

  await cluster.commit({ ...change, user: 'ann', vhost: '/' })
  publisher.publish(1, 'q', 'secret')
  await cluster.quiet()

  expect(await consumer.kinds()).toEqual(expected)
})
