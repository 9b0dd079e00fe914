/** Groups and stream clients whose offsets the stream has dropped to make room for new ones. */
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import {
  declarePartitions,
  declareStream,
  openClient,
  publishAll,
  StreamConsumer,
  streamOf,
} from '../../../test-support/stream-clients.ts'

const NAMES_MAX = 10

async function setUp(names = ['a']) {
  const cluster = await BrokerCluster.open(names)
  for (const name of names) cluster.node(name).broker.directory.streams.limits.namesMax = NAMES_MAX
  const publisher = await openClient(cluster)
  const ask = async (send) => {
    let answer: unknown
    send((result) => {
      answer = result
    })
    await cluster.quiet()
    return answer.value
  }
  const join = (group: string, node = 'a') => StreamConsumer.open(cluster, 's', { 'x-stream-group': group }, { node })
  const store = (stream: string, name: string, value: bigint) =>
    ask((done) => streamOf(cluster, stream).track([{ kind: 'offset', name, value }], done, 'guest'))

  /** Removes the first two messages, and stores current offsets until the old ones are dropped. */
  const crowdOut = async (stream: string): Promise<void> => {
    await ask((done) => streamOf(cluster, stream).truncate(2, done))
    for (let number = 0; number < NAMES_MAX; number += 1) await store(stream, `pod${number}`, 2n)
    const { offsets, states } = await ask((done) => streamOf(cluster, stream).tracking(done))
    expect([...offsets.keys(), ...states.keys()].filter((name) => name.endsWith('old'))).toEqual([])
  }
  const leaveGroup = async (): Promise<void> => {
    ;(await join('old')).client.vanish()
    await cluster.pass(200)
  }
  const request = (message) =>
    ask((done) => cluster.node('a').broker.streamGroups.request(streamOf(cluster, 's'), message, done))
  return { cluster, publisher, ask, join, store, crowdOut, leaveGroup, request }
}

async function withDroppedGroup(names = ['a']) {
  const parts = await setUp(names)
  await declareStream(parts.publisher, 's')
  await parts.leaveGroup()
  await publishAll(parts.publisher, 's', 'a b c d')
  await parts.store('s', 'reader-old', 0n)
  await parts.crowdOut('s')
  return parts
}

test.each([
  ['on the same leader', async () => {}],
  [
    'after a restart of all nodes',
    async (cluster) => {
      for (const name of 'abc') await cluster.restart(name)
    },
  ],
  ['after a failover', (cluster) => cluster.stopApp('a')],
])('OBSOLETE-3: a consumer that returns skips nothing, and a new one is new: %s', async (_, disturb) => {
  const { cluster, ask, join } = await withDroppedGroup(['a', 'b', 'c'])

  await disturb(cluster)
  await cluster.pass(3_000)

  expect(await (await join('old', 'b')).bodies()).toBe('c d')
  expect(await (await join('new', 'b')).bodies()).toBe('')
  const query = (name: string) => ask((done) => streamOf(cluster, 's', 'c').tracked('offset', name, done))
  expect(await query('reader-old'), 'the offset before the first message').toBe(1n)
  expect(await query('reader-new')).toBeUndefined()
})

test('a dropped group can be rewound', async () => {
  const { join, request } = await withDroppedGroup()
  expect(await request({ kind: 'position', group: 'old' })).toMatchObject({ isKnown: true })

  await request({ kind: 'rewind', group: 'old', position: 3 })

  expect(await (await join('old')).bodies()).toBe('d')
})

test('a dropped group that an operator deletes is new again', async () => {
  const { join, request } = await withDroppedGroup()

  await request({ kind: 'delete', group: 'old' })

  expect(await (await join('old')).bodies()).toBe('')
})

test('a group that the first partition has dropped also reads a partition that was added meanwhile', async () => {
  const { cluster, publisher, join, crowdOut, leaveGroup } = await setUp()
  await declarePartitions(publisher, 's', 0, 1)
  await leaveGroup()
  await publishAll(publisher, 's-0', 'a b c')
  await crowdOut('s-0')
  await declarePartitions(publisher, 's', 1, 2)
  streamOf(cluster, 's-1').track([{ kind: 'state', name: 'parent-end', value: '0' }])
  await publishAll(publisher, 's-1', 'x')

  const member = await join('old')
  await cluster.pass(1_000)

  expect((await member.bodies()).split(' ').sort()).toEqual(['c', 'x'])
})
