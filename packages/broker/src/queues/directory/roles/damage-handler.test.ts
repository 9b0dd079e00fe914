import { type Incarnation, type NodeId, type PolicyName, type QueueUid, SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, VHOST } from '../../../../test-support/queue-cluster.ts'
import { lostMessages } from '../../records/notes/damage-notes.ts'
import { DamageHandler, type DamageHandlerOptions } from './damage-handler.ts'

const COUNT = 60
const names = Array.from({ length: COUNT }, (_, i) => `m${i}m`)

function allBut(...lost: readonly number[]): readonly string[] {
  return names.filter((_, i) => !lost.includes(i))
}

/** Its messages are only on the disk of `a`, and of its mirrors. */
async function filled(nodes: readonly string[], persistent = true): Promise<[QueueCluster, QueueUid]> {
  const cluster = await QueueCluster.paging(...nodes)
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  const policy = { vhost: VHOST, name: 'all' as PolicyName, pattern: '.*', applyTo: 'queues', priority: 0 } as const
  if (nodes.length > 1) cluster.shared.commit({ kind: 'setPolicy', ...policy, definition })
  const uid = await cluster.declare('q', 'a')
  await pass(cluster, 5)
  for (const name of names) cluster.publish('a', [cluster.handle('a', uid)], name, { persistent, bytes: 100 })
  await pass(cluster, 5)
  return [cluster, uid]
}

async function pass(cluster: QueueCluster, seconds: number): Promise<void> {
  for (let i = 0; i < seconds; i += 1) {
    await cluster.quiet()
    cluster.time.advance(1_000)
  }
  await cluster.quiet()
}

/** A bit of the message's body changes on that node's disk. */
function damage(cluster: QueueCluster, node: string, message: number): void {
  for (const bytes of cluster.node(node).disk.files.values()) {
    for (let at = bytes.indexOf(`${names[message]} `); at >= 0; at = bytes.indexOf(`${names[message]} `, at + 1))
      bytes[at + 50] = 0
  }
}

function listed(cluster: QueueCluster, node: string, uid: QueueUid): readonly (readonly [number, number])[] {
  const queue = cluster.node(node).directory.localQueue(uid)
  return queue === undefined ? [] : lostMessages(queue.notes).map(({ first, count }) => [first % 2 ** 32, count])
}

test.each([true, false])(
  'a queue goes on behind messages that are damaged (persistent: %s) (REPAIR-2)',
  async (isPersistent) => {
    const [cluster, uid] = await filled(['a'], isPersistent)
    for (const i of [0, 1, 20]) damage(cluster, 'a', i)
    const sink = new TestSink()
    consume(cluster.handle('a', uid), sink)
    await pass(cluster, 2)
    expect(sink.seen).toEqual(allBut(0, 1, 20))
    expect(listed(cluster, 'a', uid)).toEqual([
      [1, 2],
      [21, 1],
    ])
    expect(cluster.node('a').directory.counts.damaged).toBe(3)
  },
)

test('a queue goes on behind what the disk does not give back', async () => {
  const [cluster, uid] = await filled(['a'])
  const { disk, messageLog } = cluster.node('a')
  const failing = [...disk.files].find(([, bytes]) => bytes.includes(`${names[20]} `))
  const at = failing?.[1].indexOf(`${names[20]} `) ?? 0
  const page = at - (at % 4096)
  disk.isUnreadable = (name, from, end) => name === failing?.[0] && from < page + 4096 && end > page
  const sink = new TestSink()
  consume(cluster.handle('a', uid), sink)
  for (let seconds = 0; seconds < 60; seconds += 1) {
    messageLog.maintain()
    await pass(cluster, 1)
  }
  const lost = names.filter((name) => !sink.seen.includes(name))
  expect(lost).toContain(names[20])
  expect(lost).not.toContain(names[COUNT - 1])
  expect(sink.seen).toEqual(names.filter((name) => !lost.includes(name)))
  expect(listed(cluster, 'a', uid).reduce((sum, [, count]) => sum + count, 0)).toBe(lost.length)
})

test('what a start finds damaged is lost at once, and known after the next start', async () => {
  const [cluster, uid] = await filled(['a'])
  damage(cluster, 'a', 30)
  for (let start = 0; start < 2; start += 1) {
    const { disk, directory, messageLog } = cluster.node('a')
    directory.close()
    await messageLog.close()
    await cluster.boot('a' as NodeId, disk)
    await pass(cluster, 1)
    expect(listed(cluster, 'a', uid)).toEqual([[31, 1]])
    expect(cluster.node('a').messageLog.liveMessages).toBe(COUNT - 1)
  }
  expect(await cluster.texts(cluster.handle('a', uid), COUNT, true)).toEqual([...allBut(30), ''])
})

test('what somebody has is his, and looked at when it comes back (REPAIR-3)', async () => {
  const [cluster, uid] = await filled(['a'])
  const queue = cluster.handle('a', uid)
  const sink = new TestSink(10)
  consume(queue, sink)
  await pass(cluster, 5)
  for (const i of [3, 4]) damage(cluster, 'a', i)
  const peek = cluster.node('a').directory.localQueue(uid)?.peek()
  const seen: boolean[] = []
  for (const index of sink.indexes) peek?.read(index, (message) => seen.push(message !== undefined))
  await pass(cluster, 3)
  expect(seen.filter((isThere) => !isThere).length).toBe(2)
  expect(listed(cluster, 'a', uid)).toEqual([])
  for (const index of sink.indexes) queue.settle(index, index === sink.indexes[3] ? 'ack' : 'requeue')
  sink.give(1000)
  await pass(cluster, 3)
  expect(sink.seen.length).toBe(10 + COUNT - 2)
  expect(listed(cluster, 'a', uid)).toEqual([[5, 1]])
})

test('a mirror that has the message leads from then on, and the queue loses nothing', async () => {
  const [cluster, uid] = await filled(['a', 'b'])
  for (const i of [0, 20]) damage(cluster, 'a', i)
  for (const i of [10]) damage(cluster, 'b', i)
  const queue = cluster.handle('a', uid)
  expect(await cluster.texts(queue, 1)).toEqual(['error leaderDown'])
  await pass(cluster, 5)
  expect(cluster.record('a', uid).leader).toBe('b')
  const seen = new Set<string>()
  // Each finds what the other has lost, and their consumers follow.
  for (let leaders = 0; leaders < 3; leaders += 1) {
    const { leader } = cluster.record('a', uid)
    const sink = new TestSink()
    consume(cluster.handle(leader, uid), sink)
    await pass(cluster, 5)
    for (const text of sink.seen) seen.add(text.replace('*', ''))
  }
  expect(seen).toEqual(new Set(names))
  expect([...listed(cluster, 'a', uid), ...listed(cluster, 'b', uid)]).toEqual([])
})

test.each([
  [['a', 'b'], 'a'],
  [['a', 'b', 'c'], 'c'],
])(
  'a mirror that is drained leads only if no other has the message, and only until another has (%s)',
  async (nodes, leader) => {
    const [cluster, uid] = await filled(nodes)
    const incarnation = cluster.node('a').metadata.current.member('b' as NodeId)?.incarnation as Incarnation
    await cluster.commit({ kind: 'setDraining', node: 'b' as NodeId, incarnation, isDraining: true })
    damage(cluster, 'a', 0)
    await cluster.texts(cluster.handle('a', uid), 1)
    await pass(cluster, 40)
    expect(cluster.record('a', uid).leader).toBe(leader)
    const texts = await cluster.texts(cluster.handle(leader, uid), COUNT, true)
    expect(texts.map((text) => text?.replace('*', ''))).toEqual(names)
  },
)

test('each message waits for a mirror as long as any other, however long ago one was lost', () => {
  const lost: number[] = []
  let [nowMs, holder] = [0, [] as 'untold' | []]
  const queue = {
    uid: 7,
    epoch: 1,
    record: { vhost: VHOST, name: 'q' },
    positionOf: (index: number) => index,
    note: () => {},
    mirrors: { holdersOf: () => holder },
    machine: { stored: { peek: () => undefined }, lose: (index: number) => lost.push(index) > 0 },
    pump: { scheduleFlush: () => {} },
  }
  const messageLog = { damage: { onFound: (_: readonly unknown[], _occasion: string) => {} } }
  new DamageHandler({
    nodeId: 'a',
    messageLog,
    log: SILENT_LOG,
    metadata: { current: { member: () => undefined } },
    clock: { nowMs: () => nowMs, wallMs: () => 0 },
    table: { leader: () => ({ awake: () => queue }) },
    replicas: { awake() {} },
  } as unknown as DamageHandlerOptions)
  const tell = (index: number): void => {
    const damaged = { position: index, file: 'f', offset: 0, targets: [{ uid: 7, index, epoch: 1 }] }
    messageLog.damage.onFound([damaged], 'still')
  }
  holder = 'untold'
  tell(5)
  holder = []
  tell(5)
  expect(lost).toEqual([5])
  nowMs = 60_000
  holder = 'untold'
  tell(6)
  expect(lost).toEqual([5])
  nowMs += 30_000
  tell(6)
  expect(lost).toEqual([5, 6])
})

test('a mirror gets from its leader what is damaged on its own disk (REPAIR-4)', async () => {
  const [cluster, uid] = await filled(['a', 'b'])
  damage(cluster, 'b', 7)
  const { directory, messageLog, disk } = cluster.node('b')
  const replica = directory.replica(uid)
  const index = replica === undefined ? undefined : cluster.node('a').directory.localQueue(uid)?.lastIndex
  const position = replica?.positionOf(((index ?? 0) - COUNT + 8) as never)
  expect(position).toBeDefined()
  if (position !== undefined) messageLog.fetch(position, () => {})
  await pass(cluster, 5)
  expect(messageLog.liveMessages).toBe(COUNT)
  expect([...disk.files.values()].some((bytes) => bytes.includes(`${names[7]} `.padEnd(60)))).toBe(true)
  cluster.shared.commit({ kind: 'transferLeader', uid, to: 'b' as NodeId })
  await pass(cluster, 2)
  const sink = new TestSink()
  consume(cluster.handle('b', uid), sink)
  await pass(cluster, 3)
  expect(sink.seen).toEqual(names)
})

test.each([{}, { prefetch: COUNT }, { noAck: true }, { usesCredit: true }])(
  'a consumer on a mirror with damaged copies receives the messages in order: %j',
  async (options) => {
    const [cluster, uid] = await filled(['a', 'b'])
    for (const i of [7, 40]) damage(cluster, 'b', i)
    const sink = new TestSink()
    consume(cluster.handle('b', uid), sink, options)
    await cluster.quiet()
    if (options.usesCredit) sink.handle.setCredit(COUNT)
    await pass(cluster, 5)
    // The leader marks the messages that another node has returned as redelivered.
    expect(sink.seen.map((text) => text.replace('*', ''))).toEqual(names)
  },
)

test.each([
  ['its own standby replica when it is found', 'found', [{ uid: 7, index: 1 }], [[7]]],
  ['all standby replicas if it names no queue (REPAIR-6)', 'found', [], ['all']],
  ['no standby replica when it is reported again (REPAIR-5)', 'wanted', [{ uid: 7, index: 1 }], []],
])('a damaged message renews the session of %s', (_, occasion, targets, expected) => {
  const messageLog = { damage: {} }
  const renewed = []
  const replica = () => ({ uid: 7, positionOf: () => 100, reportDamaged() {} })
  new DamageHandler({
    messageLog,
    table: { leader() {}, openQueues: new Map() },
    replicas: { awake: replica },
    standby: { replicas: { damaged: (uids) => renewed.push(uids) } },
  })
  messageLog.damage.onFound([{ position: 100, targets }], occasion)

  expect(renewed).toEqual(expected)
})

test('a damaged message does not block the dead letters of a deleted queue', async () => {
  const cluster = await QueueCluster.paging('a')
  const toTarget = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'target' }
  const uid = await cluster.declare('q', 'a', { arguments: toTarget })
  const target = await cluster.declare('target', 'a')
  const queue = cluster.handle('a', uid)
  const rejecting = new TestSink()
  consume(queue, rejecting)
  for (const name of names) cluster.publish('a', [queue], name, { persistent: true, bytes: 100 })
  await pass(cluster, 5)
  for (const i of [20, 21]) damage(cluster, 'a', i)

  // The damage is found only after the deletion.
  for (const index of rejecting.indexes) queue.settle(index, 'discard')
  cluster.shared.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', force: true })
  const sink = new TestSink()
  consume(cluster.handle('a', target), sink)
  await pass(cluster, 5)

  expect(sink.seen).toEqual(allBut(20, 21))
})
