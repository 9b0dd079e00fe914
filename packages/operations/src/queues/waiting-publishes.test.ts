import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { deletionEffects } from '../effects/queue-deletions.ts'
import { waitingFindings } from '../findings/waiting-findings.ts'
import { purgeQueue } from './queue-removal.ts'
import { heldByMember } from './waiting-publishes.ts'

/** Nodes a and b hold 3 and 4 publishes for the queue. */
function holding(waitedMs = 20_000) {
  const cluster = new OperatorCluster()
  cluster.declare('q')
  const queue = cluster.app.metadata.queue('/', 'q')
  const purged: string[] = []
  for (const [node, messages] of Object.entries({ a: 3, b: 4 })) {
    const { clients } = cluster.at(node).app
    clients.listWaitingPublishes = () => [{ vhost: '/', uid: queue.uid, messages, bytes: 100, waitedMs }]
    clients.purgeWaitingPublishes = () => purged.push(node) && messages
  }
  return { cluster, queue, purged }
}

test('the dry run of a deletion counts the waiting publishes of all nodes', async () => {
  const { cluster, queue } = holding()

  const { messages } = await deletionEffects(cluster, [{ queue }])

  expect(messages).toMatchObject([{ fate: 'lost', count: 7, reason: expect.stringContaining('without confirms') }])
})

test("the dry run of a node's removal counts those that the node holds", async () => {
  const { cluster } = holding()
  const member = [...cluster.app.metadata.members()][1]

  expect((await heldByMember(cluster, member)).messages).toMatchObject([{ object: { name: 'q' }, count: 4 }])
})

test.each([
  ['is stopped', (cluster) => cluster.stop('b')],
  ['does not respond', (cluster) => cluster.unreachable.add('b')],
])('the dry runs name a node that %s as unknown', async (_, silence) => {
  const { cluster, queue } = holding()
  silence(cluster)
  const unknown = [{ object: { kind: 'node', name: 'rabbit@b' } }]

  expect(await deletionEffects(cluster, [{ queue }])).toMatchObject({ messages: [{ count: 3 }], unknown })
  expect(await heldByMember(cluster, cluster.metadata.member('b'))).toMatchObject({ unknown })
  expect((await deletionEffects(cluster, [{ queue: { ...queue, durable: false } }])).unknown).toEqual([])
})

test('a purge drops them on all nodes, and says so if the queue itself is down', async () => {
  const { cluster, purged } = holding()
  cluster.app.purgeQueue = async () => fail({ kind: 'leaderDown' })

  expect(await cluster.runOn('q', purgeQueue)).toMatchObject(failure('unavailable', 'dropped 7 messages'))
  expect(purged.sort()).toEqual(['a', 'b'])
})

test.each([
  [1_000, []],
  [20_000, [{ type: 'publishes_waiting', severity: 'warning', object: { name: 'q' }, facts: { messages: 3 } }]],
])('publishes that have waited for %i ms cause the findings %j', (waitedMs, expected) => {
  expect(waitingFindings(holding(waitedMs).cluster)).toMatchObject(expected)
})

test('a drop at the limit makes the finding an error at once, and for a minute', () => {
  const { cluster, queue } = holding(0)
  cluster.app.clients.listWaitingPublishes = () => []
  cluster.app.clients.refusalHistory.add({ cause: 'outageBufferFull', outcome: 'drop', queue, count: 2 })
  const [{ lastAtMs }] = cluster.app.clients.refusalHistory.entries()

  expect(waitingFindings(cluster, lastAtMs)).toMatchObject([{ severity: 'error', facts: { dropped: 2 } }])
  expect(waitingFindings(cluster, lastAtMs + 61_000)).toEqual([])
})
