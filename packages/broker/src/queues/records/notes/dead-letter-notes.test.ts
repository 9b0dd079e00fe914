/** Messages that wait for their dead-letter target while their queue restarts or changes its leader. */
import { copyBody, type PlainTable, readContentHeaders, tableToPlain } from '@warren/codec'
import { type Incarnation, type NodeId, type PolicyName, present } from '@warren/kernel'
import { ProducerTable } from '@warren/queue'
import { describe, expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, VHOST } from '../../../../test-support/queue-cluster.ts'
import { DeadLetterNotes } from './dead-letter-notes.ts'
import { QueueNotes } from './queue-notes.ts'

const CHANGES = ['restart', 'transfer', 'failover'] as const
const TO_TARGET = { 'dead-letter-exchange': '', 'dead-letter-routing-key': 'target' }

/** Node `a` leads `q`, which dead-letters to the full queue `target` on node `c`. */
async function open(change: (typeof CHANGES)[number], declared: PlainTable = {}) {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const [a, b, c] = ['a', 'b', 'c'] as [NodeId, NodeId, NodeId]
  const setPolicy = (queue: string, keys: object): void => {
    const policy = { name: queue as PolicyName, pattern: `^${queue}$`, definition: JSON.stringify(keys) }
    cluster.shared.commit({ kind: 'setPolicy', vhost: VHOST, applyTo: 'queues', priority: 0, ...policy })
  }
  setPolicy('q', change === 'restart' ? TO_TARGET : { ...TO_TARGET, 'ha-mode': 'all' })
  setPolicy('target', { 'max-length': 1, overflow: 'reject-publish' })
  const uid = await cluster.declare('q', 'a', { arguments: declared })
  const target = cluster.handle('c', await cluster.declare('target', 'c'))
  cluster.publish('c', [target], 'filler')
  let leader = a
  let incarnation = 1 as Incarnation
  const queue = () => cluster.handle(leader, uid)
  const local = () => present(cluster.node(leader).directory.localQueue(uid))
  const pass = async (ms: number): Promise<void> => {
    await cluster.quiet()
    cluster.time.advance(ms)
    await cluster.quiet()
  }
  const publish = (text: string): void => void cluster.publish(leader, [queue()], text)

  /** Publishes and takes the messages, and returns their indexes. */
  async function deliver(texts: readonly string[]) {
    const sink = new TestSink(texts.length)
    consume(queue(), sink)
    for (const text of texts) publish(text)
    await pass(20)
    return sink.indexes
  }

  /** Returns before the new leader's first turn. */
  async function changeLeader(): Promise<void> {
    await pass(20)
    if (change === 'transfer') {
      leader = leader === a ? b : a
      cluster.shared.commit({ kind: 'transferLeader', uid, to: leader })
    } else {
      const { directory, messageLog } = cluster.node(a)
      for (const other of [b, c]) cluster.network.break(a, other)
      directory.close()
      await messageLog.close()
      cluster.shared.commit({ kind: 'nodeDown', node: a, incarnation })
      if (change === 'failover') leader = b
      else await startAgain()
    }
    await cluster.shared.step()
  }

  async function startAgain(): Promise<void> {
    incarnation = (incarnation + 1) as Incarnation
    await cluster.boot(a, cluster.node(a).disk, incarnation)
    cluster.shared.announce(a)
    for (const other of [b, c]) cluster.network.connect(a, other)
  }

  /** Removes the target's limit, and returns the text and the reason of each message that follows its first one. */
  async function unblock(): Promise<readonly string[]> {
    const arrived: string[] = []
    const sink = new TestSink()
    sink.deliver = (_index, _redelivered, source, start, end) => {
      const headers = readContentHeaders(source, start)
      const reason = headers.ok ? tableToPlain(headers.value)['x-last-death-reason'] : undefined
      arrived.push(`${String(copyBody(source, start, end)).trim()} ${reason}`)
    }
    setPolicy('target', { overflow: 'reject-publish' })
    consume(target, sink, { noAck: true })
    for (let second = 0; second < 3; second += 1) await pass(1_000)
    return arrived.slice(1)
  }

  /** The text of the next ready message, or an empty text. */
  async function take(): Promise<string | undefined> {
    await pass(5_000)
    return (await cluster.take(queue(), true)).text?.replace('*', '')
  }

  const notes = () => local().notes.startingWith('dead ')
  return { cluster, target, setPolicy, queue, local, notes, pass, publish, deliver, changeLeader, unblock, take }
}

const numbered = (count: number) => Array.from({ length: count }, (_, at) => `m${at}`)
const rejected = (texts: readonly string[]) => texts.map((text) => `${text} rejected`)

describe.each(CHANGES)('after a %s', (change) => {
  test('rejected messages still wait for their target, in the order of rejection', async () => {
    const { queue, notes, pass, deliver, changeLeader, unblock, take } = await open(change)
    const indexes = await deliver(numbered(4))
    for (const at of [2, 0, 1]) {
      queue().settle(present(indexes[at]), 'discard')
      await pass(20)
    }
    await changeLeader()
    expect([await take(), await take()]).toEqual(['m3', ''])
    expect(await unblock()).toEqual(rejected(['m2', 'm0', 'm1']))
    expect(notes()).toEqual([])
  })

  test('waiting messages keep their reasons and their order', async () => {
    const limits = { 'x-delivery-limit': 0, 'x-max-length': 3, 'x-overflow': 'reject-publish-dlx' }
    const { queue, pass, publish, deliver, changeLeader, unblock } = await open(change, {
      ...limits,
      'x-message-ttl': 100,
    })
    const [first, second] = await deliver(['first', 'second'])
    queue().settle(present(second), 'discard')
    for (const text of numbered(4)) publish(text)
    await pass(200)
    queue().settle(present(first), 'requeue')
    await changeLeader()
    const expired = ['m0 expired', 'm1 expired', 'm2 expired']
    expect(await unblock()).toEqual(['second rejected', 'm3 maxlen', ...expired, 'first delivery_limit'])
  })

  test('the delivery limit counts the requeues under the previous leader', async () => {
    const { cluster, queue, pass, publish, changeLeader, unblock, take } = await open(change, { 'x-delivery-limit': 3 })
    publish('poison')
    for (let deliveries = 0; deliveries < 4; deliveries += 1) {
      if (deliveries === 2) await changeLeader()
      await pass(5_000)
      const { text, index } = await cluster.take(queue())
      expect(text).toContain('poison')
      queue().settle(index, 'requeue')
    }
    expect([await take(), await unblock()]).toEqual(['', ['poison delivery_limit']])
  })
})

test.each(['restart', 'transfer'] as const)(
  'the order holds when messages die before each %s (DEADNOTE-1)',
  async (change) => {
    const { queue, notes, pass, deliver, changeLeader, unblock } = await open(change)
    const texts = numbered(600)
    for (let from = 0; from < texts.length; from += 150) {
      const indexes = await deliver(texts.slice(from, from + 150).reverse())
      for (const index of indexes.toReversed()) queue().settle(index, 'discard')
      await changeLeader()
      await pass(5_000)
    }
    expect(notes()).toHaveLength(3)
    expect(await unblock()).toEqual(rejected(texts))
    expect(notes()).toEqual([])
  },
)

test('a message that the target has taken is not dead-lettered again by the next leader (DEADNOTE-2)', async () => {
  const { cluster, target, queue, pass, deliver, changeLeader, unblock } = await open('transfer')
  for (const index of await deliver(numbered(3))) queue().settle(index, 'discard')
  await pass(20)
  await cluster.take(target, true)
  await pass(1_000)
  await changeLeader()
  expect(await unblock()).toEqual(rejected(['m1', 'm2']))
})

test('a message that dies while the notes are replayed in slices waits behind the others (DEADNOTE-4)', async () => {
  const declared = { 'x-max-length-bytes': 100_000, 'x-overflow': 'reject-publish-dlx' }
  const { cluster, queue, local, deliver, changeLeader, unblock } = await open('transfer', declared)
  for (const index of await deliver(numbered(600))) queue().settle(index, 'discard')
  cluster.node('b').turn.sliceMessages = 600
  await changeLeader()
  cluster.publish('b', [queue()], 'late', { bytes: 100_001 })
  expect(local().machine.endings.table.size).toBe(256 + 1)
  expect(await unblock()).toEqual([...rejected(numbered(600)), 'late maxlen'])
})

test('a queue that is deleted during the replay releases all its messages', async () => {
  const { cluster, queue, local, deliver, changeLeader, unblock } = await open('transfer')
  for (const index of await deliver(numbered(600))) queue().settle(index, 'discard')
  cluster.node('b').turn.sliceMessages = 600
  await changeLeader()
  const { name, uid } = local().record
  cluster.shared.commit({ kind: 'deleteQueue', vhost: VHOST, name, uid, force: false })
  await cluster.shared.step()
  await unblock()
  expect(cluster.node('b').messageLog.liveMessages).toBe(0)
})

test('messages whose target does not respond still wait after a restart', async () => {
  const { cluster, queue, deliver, changeLeader, unblock, take } = await open('restart')
  for (const index of (await deliver(numbered(2))).toReversed()) queue().settle(index, 'discard')
  cluster.node('a').turn.run()
  // Time passes, but the network delivers nothing.
  for (let step = 0; step < 25; step += 1) cluster.time.advance(100)
  cluster.node('a').directory.close()
  await changeLeader()
  expect([await take(), await unblock()]).toEqual(['', rejected(['m1', 'm0'])])
})

test('no note is written while the target accepts the messages', async () => {
  const { queue, local, pass, deliver, unblock } = await open('transfer')
  await unblock()
  const indexes = await deliver(numbered(600))
  const keys: string[] = []
  local().note = (key) => void keys.push(key)
  for (const index of indexes) queue().settle(index, 'discard')
  await pass(3_000)
  expect([local().machine.endings.table.size, keys.filter((key) => key.startsWith('dead '))]).toEqual([0, []])
})

test('a waiting message is ready again if the next leader has no dead-letter exchange', async () => {
  const { setPolicy, queue, notes, pass, deliver, changeLeader, take } = await open('transfer')
  for (const index of await deliver(['m'])) queue().settle(index, 'discard')
  await pass(20)
  setPolicy('q', { 'ha-mode': 'all' })
  await changeLeader()
  expect([await take(), notes()]).toEqual(['m', []])
})

test('a note from the losing side of a partition does not end the message that has its index now', async () => {
  const { queue, local, notes, pass, deliver, changeLeader, take } = await open('transfer')
  await changeLeader() // All histories share the first epoch.
  await pass(5_000)
  const [dead, alive] = await deliver(['dead', 'alive'])
  queue().settle(present(dead), 'discard')
  await pass(20)
  const [epoch, begunAt] = present(notes()[0])[1].split(' ')
  local().note('dead 9', `${epoch} ${Number(begunAt) + 1} r${alive}`)
  local().note('dead 10', `${Number(epoch) + 2} ${begunAt} r${alive}`)
  await changeLeader()
  expect([await take(), await take(), notes().length]).toEqual(['alive', '', 1])
})

test('a queue does not expire before its waiting messages have been restored', async () => {
  const { cluster, queue, local, deliver, changeLeader, unblock } = await open('transfer', { 'x-expires': 60_000 })
  for (const index of await deliver(numbered(600))) queue().settle(index, 'discard')
  cluster.node('b').turn.sliceMessages = 100
  await changeLeader()
  local().leaseEnded()
  await cluster.quiet()
  expect(await unblock()).toEqual(rejected(numbered(600)))
})

test('no note is written after a stop in the turn of the first rejection', async () => {
  const { cluster, queue, local, pass, deliver } = await open('restart')
  const { notes } = local()
  const { directory, messageLog } = cluster.node('a')
  for (const index of await deliver(['m'])) queue().settle(index, 'discard')
  directory.close()
  await messageLog.close()
  for (let second = 0; second < 3; second += 1) await pass(1_000)
  expect(notes.startingWith('dead ')).toEqual([])
})

describe('the notes of one leader', () => {
  /** The leader of epoch 2, which began at 50. It has every message except those in `gone`. */
  function lead(inherited: Record<number, string> = {}, gone: number[] = []) {
    const notes = new QueueNotes(7, false, {}, new ProducerTable(1))
    for (const [number, text] of Object.entries(inherited)) notes.set(`dead ${number}`, text)
    const written: string[] = []
    const restored: number[] = []
    const note = (key: string, text: string): void => {
      notes.set(key, text)
      written.push(`${key}=${text}`)
    }
    const queue = { record: { epoch: 2, epochs: [{ epoch: 2, begunAt: 50 }] }, notes, isClosed: false, note }
    const dead = new DeadLetterNotes(queue)
    dead.recall()
    const machine = {
      restoreEnding: (index: number) => !gone.includes(index) && restored.push(index) > 0,
      endings: { finishRestoring() {} },
    }
    const replay = (sliceMessages = 65_536) => dead.replay(machine, sliceMessages)
    /** Records rejected messages, each with the next turn. */
    const add = (...indexes: number[]) =>
      dead.add(indexes.map((index, at) => ({ index, ending: 'rejected', turn: dead.lastTurn + 1 + at })))
    return { dead, queue, restored, replay, add, written: () => written.splice(0) }
  }
  const from = (first: number, count: number) => Array.from({ length: count }, (_, at) => first + at)

  test('the last note grows with one write per call, until its messages have left (DEADNOTE-2)', () => {
    const { dead, add, written } = lead()
    add(5, 3)
    dead.forget(1)
    add(9)
    expect(written()).toEqual(['dead 1=2 50 r5 r-2', 'dead 1=2 50 r5 r-2 r6'])
    for (const turn of [2, 3]) dead.forget(turn)
    add(20)
    expect(written()).toEqual(['dead 1=', 'dead 1=2 50 r20'])
  })

  test('the deletion of an earlier note frees its capacity, and leaves the last note open', () => {
    const { dead, add, written } = lead()
    add(...from(1, 257))
    expect([written().length, dead.capacity]).toEqual([2, 4094 * 256])
    for (const turn of from(1, 256)) dead.forget(turn)
    add(300)
    expect([written(), dead.capacity]).toEqual([['dead 1=', 'dead 2=2 50 r257 r43'], 4095 * 256])
  })

  test('a closed queue keeps its notes for the next leader, and takes no more messages', () => {
    const { dead, queue, add, written } = lead()
    add(5)
    queue.isClosed = true
    dead.forget(1)
    expect([written(), dead.capacity]).toEqual([['dead 1=2 50 r5'], 0])
  })

  test('notes are replayed by number, one slice at a time', () => {
    const { dead, restored, replay } = lead({ 2: '2 50 r2', 10: '1 9 r10' })
    replay(8 * 256)
    expect([restored, dead.isReplaying]).toEqual([[2], true])
    replay(8 * 256)
    expect([restored, dead.isReplaying]).toEqual([[2, 10], false])
  })

  test('a replay rewrites only the notes that name messages which it cannot restore (DEADNOTE-1)', () => {
    const { dead, restored, replay, add, written } = lead({ 1: '1 9 r1', 2: '1 9 e2 o1 ?1 d1', 3: '1 9 r6' }, [3, 6])
    replay()
    expect([restored, written()]).toEqual([
      [1, 2, 5],
      ['dead 2=2 50 e2 d3', 'dead 3='],
    ])
    add(9)
    expect([written(), dead.capacity]).toEqual([['dead 2=2 50 e2 d3 r4'], 4094 * 256])
  })
})
