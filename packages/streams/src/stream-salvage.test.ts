// The messages of a named publisher that only the losing side of a partition has stored.

import { rememberHistory } from '@warren/salvage'
import { expect, test } from 'vitest'
import { StreamCluster } from '../test-support/stream-cluster.ts'

const messages = (text: string, ...ids: number[]) => ids.map((id) => [id, `${text}${id}`] as const)

/** All nodes have m1. Only a and e, the losing side, have `lost`. `merge` brings them back. */
async function partitioned(lost = messages('m', 2, 3, 4), publisher = 'p', lostLater = []) {
  const cluster = await StreamCluster.open('abcde')
  const send = async (node, entries) => {
    cluster.append(node, publisher, entries)
    await cluster.queues.quiet()
  }
  await send('a', messages('m', 1))
  for (const node of 'bcd') cluster.hold('a', node)
  await send('a', lost)
  for (const message of lostLater) await send('a', [message])
  for (const node of 'ea') await cluster.crash(node)
  for (const name of 'ae') {
    const { dataDisk, metadata } = cluster.queues.node(name)
    const history = { self: name, lineage: 7, incarnation: 1, metadata: metadata.current, partedOf: () => [] }
    await rememberHistory(dataDisk, history)
  }
  const merge = async () => {
    for (const node of 'ae') await cluster.restart(node)
    await cluster.seconds(2)
  }
  const stored = async () => (await cluster.read('b')).replaceAll(/\d+:/g, '')
  return { cluster, merge, stored, send: (entries) => send('b', entries) }
}

test.each([
  ['all of them', messages('m', 2, 3, 4, 5), 'm1 m2 m3 m4 m5'],
  ['the first', messages('m', 2), 'm1 m2 m3 m4'],
  ['only the unconfirmed one', messages('m', 4, 5), 'm1 m4 m5 m2 m3'],
  ['other messages with their ids', messages('new', 2, 3), 'm1 new2 new3 m2 m3 m4'],
])('each message is stored once if the publisher sent %s before the merge (REPUBLISH-1)', async (_, sent, all) => {
  const { merge, send, stored } = await partitioned()
  await send(sent)
  await merge()
  expect(await stored()).toBe(all)
})

test.each([
  ['all of them', messages('m', 2, 3, 4, 5), 'm1 m2 m3 m4 m5'],
  ['only the unconfirmed one', messages('m', 4), 'm1 m2 m3 m4'],
  ['other messages with their ids', messages('new', 2, 3), 'm1 m2 m3 m4 new2 new3'],
])('each message is stored once if the publisher sends %s after the merge (SALVAGED-1)', async (_, sent, all) => {
  const { cluster, merge, send, stored } = await partitioned()
  await merge()
  expect(await cluster.ask((done) => cluster.stream('b').tracked('sequence', 'p', done))).toBe(4n)
  await send(sent)
  await send(sent)
  expect(await stored()).toBe(all)
})

test('checksums cover many pages and ids with gaps, and are deleted when the publisher has caught up', async () => {
  const lost = messages('m', ...Array.from({ length: 400 }, (_, i) => 2 + 3 * i))
  const { cluster, merge, send, stored } = await partitioned(lost)
  await send(lost.slice(0, 10))
  await merge()
  for (let at = 0; at < lost.length; at += 100) await send(lost.slice(at, at + 100))
  expect(await stored()).toBe(['m1', ...lost.map(([, text]) => text)].join(' '))
  const { states } = await cluster.ask((done) => cluster.stream('b').tracking(done))
  expect([...states.keys()].filter((name) => /salvaged|checksums/.test(name))).toEqual([])
})

test('salvage does not raise the sequence of a transactional exchange', async () => {
  const sender = 'amq.transactions.x'
  const { cluster, merge, stored } = await partitioned(messages('m', 2, 3), sender)
  await merge()
  expect(await stored()).toBe('m1 m2 m3')
  expect(await cluster.ask((done) => cluster.stream('b').tracked('sequence', sender, done))).toBe(1n)
})

test('a publisher that is reset after the merge can use any id', async () => {
  const { cluster, merge, send, stored } = await partitioned()
  await merge()
  await cluster.ask((done) => cluster.stream('b').track([{ kind: 'sequence', name: 'p', value: undefined }], done))
  await send(messages('m', 1, 2))
  expect(await stored()).toBe('m1 m2 m3 m4 m1 m2')
})

test('a salvaged message is stored if the publisher takes its id after the search (REPUBLISH-2)', async () => {
  const { cluster, merge, stored } = await partitioned()
  const stream = cluster.stream('b')
  const { intake } = cluster.queues.node(stream.record.leader).directory.streams.leaderService(cluster.uid)
  const take = intake.take.bind(intake)
  // The publisher's batch reaches the leader just before each salvaged one.
  intake.take = (from, batch, chunk) => {
    if (batch.publisher.startsWith('amq.salvage.as.')) intake.track([{ kind: 'sequence', name: 'p', value: 9n }])
    intake.seal()
    take(from, batch, chunk)
  }
  await merge()
  expect(await stored()).toBe('m1 m2 m3 m4')
})

test.each([
  ['a named publisher', 'p', 'ae'],
  ['a named publisher', 'p', 'ea'],
  ['an unnamed publisher', '', 'ae'],
  ['an unnamed publisher', '', 'ea'],
])(
  'messages of %s (%j) are stored once if %s have saved different parts (REPUBLISH-4)',
  async (_, publisher, order) => {
    const { cluster, send, stored } = await partitioned(messages('m', 2), publisher, messages('m', 3, 4))
    await send(messages('m', 5))
    await cluster.flipByte('e', 'm2')
    for (const node of order) {
      await cluster.restart(node)
      await cluster.seconds(2)
    }
    expect((await stored()).split(' ').sort()).toEqual(['m1', 'm2', 'm3', 'm4', 'm5'])
  },
)

test('a message that is damaged on the first replica is republished by the second (REPUBLISH-4)', async () => {
  const { cluster, stored } = await partitioned(messages('m', 2), '', messages('m', 3, 4))
  await cluster.flipByte('e', 'm3')
  for (const node of 'ea') {
    await cluster.restart(node)
    await cluster.seconds(2)
  }
  expect(await stored()).toBe('m1 m2 m4 m3')
})

test('messages wait while the stream has stricter retention than on the losing side', async () => {
  const { cluster, merge, stored } = await partitioned()
  const policy = { vhost: '/', name: 'limit' }
  const rule = { pattern: '^s$', applyTo: 'queues', priority: 0, definition: '{"max-length-bytes":1000000}' }
  await cluster.commit({ kind: 'setPolicy', ...policy, ...rule })
  await merge()
  expect(await stored()).toBe('m1')
  await cluster.commit({ kind: 'clearPolicy', ...policy })
  await cluster.seconds(2)
  expect(await stored()).toBe('m1 m2 m3 m4')
})

test('each new reason for which messages wait is logged once', async () => {
  const { cluster, merge } = await partitioned()
  await cluster.commit({ kind: 'deleteQueue', vhost: '/', name: 's', force: true })
  await merge()
  await cluster.queues.declare('s', 'b', { arguments: { 'x-queue-type': 'stream', 'x-max-length-bytes': 1_000_000 } })
  await cluster.seconds(3)
  const reasons = cluster.queues.nodes.flatMap(({ logLines }) =>
    logLines.filter((line) => /^warn .*wait for their stream/.test(line)),
  )
  const [absent, stricter] = [expect.stringContaining('does not exist'), expect.stringContaining('max-length-bytes is')]
  expect(reasons).toEqual([absent, stricter, absent, stricter]) // Both replicas have saved the messages.
})
