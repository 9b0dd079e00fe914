import type { QueueName, QueueUid, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { LINEAGE, LOST, ONE, SalvageNode, TWO } from '../test-support/salvage-node.ts'
import { savedCopy } from '../test-support/saved-copies.ts'
import { finishedCopy } from './copies/saved-copy.ts'
import { SalvageStore } from './files/salvage-store.ts'

/** The former leader's answer to the question for its copies. */
const copiesAnswer = (...copies) => ({ copies, hasMore: false, lineage: LINEAGE })

test('saved messages are republished in order, one file after the other, and their files are deleted', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a', 'b', 'c'])
  await node.keep('2', ['d', 'e'])
  const salvager = await node.start()
  await node.pass(200)
  expect(node.taken).toEqual(['a', 'b', 'c', 'd', 'e'])
  expect(salvager.facts()).toEqual([])
  expect(await node.files()).toEqual([])
})

test('a refused message is published again, but a later one that was confirmed is not (SALVAGE-1)', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a', 'b', 'c'])
  let refusals = 2
  node.refuses = (body) => body === 'b' && refusals-- > 0
  const salvager = await node.start()
  await node.pass(300)
  expect(node.taken).toEqual(['a', 'c'])
  expect(salvager.facts()[0]).toMatchObject({ state: 'waiting', reason: 'the queue refuses them', messages: 2 })
  await node.pass(6_000)
  expect(node.taken).toEqual(['a', 'c', 'b'])
  expect(salvager.facts()).toEqual([])
})

test('republishing to a queue that does not answer restarts at the first unconfirmed message', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a', 'b'])
  node.answersNothing = true
  const salvager = await node.start()
  await node.pass(60_700)
  expect(salvager.facts()[0]).toMatchObject({ state: 'waiting', reason: 'the queue does not answer', messages: 2 })
  node.answersNothing = false
  await node.pass(2_500)
  expect(node.taken).toEqual(['a', 'b'])
  expect(await node.files()).toEqual([])
})

test('messages wait for a durable queue of their name, and are republished soon after it is declared (SALVAGE-4)', async () => {
  const node = new SalvageNode()
  await node.keep('1', ['a'])
  const salvager = await node.start()
  await node.pass(40_000)
  expect(salvager.facts()[0]).toMatchObject({ state: 'waiting', reason: 'there is no such queue' })
  node.declare('q', { durable: false })
  await node.pass(2_000)
  expect(salvager.facts()[0]?.reason).toBe('the queue is not durable')
  node.declare('q')
  await node.pass(2_000)
  expect(node.taken).toEqual(['a'])
})

test('a mirror keeps its copy until the former leader has republished, and then deletes it (SALVAGE-3)', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a'], { leader: TWO })
  node.peer = () => copiesAnswer(savedCopy(TWO, { lost: { leader: TWO, epoch: 1, epochs: [] }, mayHaveMore: [] }))
  const salvager = await node.start()
  await node.pass(1_000)
  expect(node.asked[0]).toEqual({ kind: 'copies', after: '', uid: 9 })
  expect(salvager.facts()[0]?.reason).toBe('another node has a copy, and republishes it first')
  node.peer = () => copiesAnswer(finishedCopy({ node: TWO, uid: 9, lineage: LOST, mayHaveMore: [] }))
  await node.pass(8_000)
  expect(node.taken).toEqual([])
  expect(await node.files()).toEqual([])
})

test('a mirror publishes its copy if the former leader does not know the queue, or is no longer a member', async () => {
  for (const isMember of [true, false]) {
    const node = new SalvageNode()
    node.declare('q')
    await node.keep('1', ['a'], { leader: TWO })
    if (!isMember) node.members.delete(TWO)
    node.peer = () => copiesAnswer()
    await node.start()
    await node.pass(1_000)
    expect(node.taken).toEqual(['a'])
  }
})

test('a mirror waits while the former leader is unreachable, or gives no valid answer', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a'], { leader: TWO })
  const salvager = await node.start()
  await node.pass(1_000)
  node.peer = () => ({ copies: 'perhaps' })
  await node.pass(8_000)
  node.isReachable = false
  const asked = node.asked.length
  await node.pass(20_000)
  expect(node.asked).toHaveLength(asked)
  expect(node.taken).toEqual([])
  expect(salvager.facts()[0]?.reason).toBe('two, which led the queue, does not answer')
})

test('the messages of a renamed queue are republished under its new name', async () => {
  const node = new SalvageNode()
  node.declare('renamed')
  node.declare('q', { uid: 10 as QueueUid })
  await node.keep('1', ['a'])
  await node.start()
  await node.pass(200)
  expect([...node.takers]).toEqual(['renamed'])
})

test.each(['/', 'other'])('messages do not reach another queue of vhost %s that has their uid', async (vhost) => {
  const node = new SalvageNode()
  node.declare('foreign', { vhost: vhost as VhostName })
  node.declare('q', { uid: 10 as QueueUid })
  await node.keep('1', ['a'], { isUnchanged: true })
  await node.start()
  await node.pass(200)
  expect([...node.takers]).toEqual(['q'])
})

test('messages that the queue already has are not republished', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a', 'b', 'c', 'd'], { compared: [[1, 4]] })
  node.peer = () => ({
    held: [
      [1, 1],
      [3, 1],
    ],
  })
  await node.start()
  await node.pass(1_000)
  expect(node.taken).toEqual(['b', 'd'])
  expect(await node.files()).toEqual([])
})

test('indexes are compared only in the lineage for which they were saved', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a', 'b'], { compared: [[1, 2]], comparedIn: LINEAGE - 1 })
  node.peer = () => ({ held: [[1, 2]] })
  await node.start()
  await node.pass(1_000)
  expect(node.taken).toEqual(['a', 'b'])
})

test('many waiting files do not starve another one', async () => {
  const node = new SalvageNode()
  for (let i = 0; i < 40; i += 1) await node.keep(`${100 + i}`, ['a'], { queue: `absent ${i}` as QueueName })
  await node.keep('999', ['b'])
  node.declare('q', { state: 'down' })
  await node.start()
  await node.pass(400_000)
  node.declare('q')
  await node.pass(5_000)
  expect(node.taken).toEqual(['b'])
})

test('a damaged file stays, and is reported to the mirrors as unknown', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a', 'b'])
  const store = await SalvageStore.open(node.disk)
  await store.addLed(
    LOST,
    new Map([
      [9, []],
      [10, [TWO]],
    ]),
  )
  const folder = await node.disk.subdirectory('kept-aside')
  const bytes = Buffer.from((await folder.readFile('1.messages')) ?? [])
  bytes[bytes.length - 1] = 0
  await folder.replaceFile('1.messages', bytes)
  const salvager = await node.start()
  expect(node.registry.ownCopies({ uid: 9 })).toMatchObject([{ isDamaged: false, isResolved: false }])
  await node.pass(1_000)
  expect(salvager.facts()[0]?.reason).toContain('damaged record')
  expect(node.registry.ownCopies({ uid: 9 })).toMatchObject([{ isDamaged: true, isResolved: false }])
  expect(node.registry.ownCopies({ uid: 10 })).toMatchObject([{ isFinished: true, mayHaveMore: [TWO] }])
  expect(await node.files()).toContain('1.messages')
})

test('all messages are republished after a temporary disk failure', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a', 'b', 'c'])
  const folder = await node.disk.subdirectory('kept-aside')
  const replaceFile = folder.replaceFile.bind(folder)
  folder.replaceFile = async () => Promise.reject(new Error('no space'))
  let refusals = 1
  node.refuses = (body) => body === 'c' && refusals-- > 0
  const salvager = await node.start()
  await node.pass(1_000)
  expect(salvager.facts()[0]).toMatchObject({ state: 'waiting', reason: 'no space', messages: 1 })
  folder.replaceFile = replaceFile
  await node.pass(302_000)
  expect(node.taken).toEqual(['a', 'b', 'c'])
  expect(await node.files()).toEqual([])
})

test('an unreadable facts file blocks no other file, but no queue is reported as republished', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a'])
  await (await SalvageStore.open(node.disk)).addLed(
    LOST,
    new Map([
      [9, []],
      [10, []],
    ]),
  )
  await (await node.disk.subdirectory('kept-aside')).replaceFile('0.json', Buffer.from('{'))
  await node.start()
  await node.pass(500)
  expect(node.taken).toEqual(['a'])
  expect(node.registry.ownCopies({ uid: 10 })).toEqual([])
})

test('a request from another lineage is refused, and so is a malformed one', async () => {
  const node = new SalvageNode()
  await node.start()
  expect(node.ask({ kind: 'held', lineage: LOST, uid: 9, runs: [[1, 2]] })).toBe('this node follows another history')
  expect(node.ask({ kind: 'held', lineage: LINEAGE, uid: 9, runs: [[1, 1e12]] })).toBe('not a message of this kind')
  expect(node.ask({ kind: 'held', lineage: LINEAGE, uid: 9, runs: [[1, 2]] })).toEqual({ held: [[1, 2]] })
})

test('in the mode `keep`, messages are listed but not republished', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a'])
  const salvager = await node.start('keep')
  await node.pass(2_000)
  expect(node.taken).toEqual([])
  expect(salvager.facts()[0]).toMatchObject({ state: 'kept', reason: 'as configured', messages: 1 })
  await salvager.stop()
})

test('after a restart, republishing continues from the saved progress (SALVAGE-2)', async () => {
  const node = new SalvageNode()
  node.declare('q')
  await node.keep('1', ['a', 'b', 'c'])
  node.refuses = (body) => body === 'c'
  const before = await node.start()
  await node.pass(300)
  await before.stop()
  node.refuses = () => false
  await node.start()
  await node.pass(300)
  expect(node.taken).toEqual(['a', 'b', 'c'])
})

test.each([
  [{ messagesMax: 5 }, 'max-length is 5, but was 10'],
  [{ messageBytesMax: 5 }, 'max-length-bytes is 5, but was not set'],
  [{ messageTtlMs: 5 }, 'message-ttl is 5, but was not set'],
  [{ expiresMs: 5, values: {} }, 'expires is 5, but was not set'],
  [{ deliveryLimit: 5 }, 'delivery-limit is 5, but was not set'],
])('messages wait while their queue has a stricter limit than on the losing side: %j', async (limit, reason) => {
  const node = new SalvageNode()
  node.declare('q', { settings: { overflow: 'drop-head', messagesMax: 10, ...limit } })
  await node.keep('1', ['a', 'b'], { limits: { 'max-length': 10 } })
  const salvager = await node.start()
  await node.pass(100)
  expect([node.taken, salvager.facts()]).toMatchObject([[], [{ reason: expect.stringContaining(reason) }]])
  node.declare('q', { settings: { overflow: 'drop-head', messagesMax: 10 } })
  await node.pass(1600)
  expect(node.taken).toEqual(['a', 'b'])
  await salvager.stop()
})

test('messages are republished into a queue whose limit is the largest 64-bit integer', async () => {
  const node = new SalvageNode()
  const limit = Number(2n ** 63n - 1n)
  node.declare('q', { settings: { overflow: 'drop-head', messageBytesMax: limit } })
  await node.keep('1', ['a', 'b'], { limits: { 'max-length-bytes': limit } })
  const salvager = await node.start()
  await node.pass(100)
  expect(node.taken).toEqual(['a', 'b'])
  await salvager.stop()
})

/** The file of queue `q` belongs to its former leader, which each attempt asks and which does not answer. */
async function waitingForLeader(mode?: 'keep') {
  const node = new SalvageNode()
  await node.keep('1', ['a'], { leader: TWO })
  return { node, salvager: await node.start(mode) }
}

test('the wait between attempts doubles up to five minutes, and a repeated reason is logged once (SALVAGE-4)', async () => {
  const { node } = await waitingForLeader()
  const seconds: number[] = []
  node.peer = () => void seconds.push(Math.floor(node.time.nowMs() / 1_000) - 1)
  await node.pass(1_120_000)
  expect(seconds.filter((second) => second > 0)).toEqual([1, 3, 7, 15, 31, 63, 127, 255, 511, 811, 1_111])
  expect(node.warnings).toEqual(['two, which led the queue, does not answer'])
})

test.each([
  [{ kind: 'nodeUp' }, 1],
  [{ kind: 'queueChanged', queue: { vhost: '/', name: 'q' } }, 1],
  [{ kind: 'queueChanged', queue: { vhost: '/', name: 'other' } }, 0],
  [{ kind: 'queueDeleted', queue: { vhost: '/', name: 'q' } }, 0],
])('a second after the event %j there have been %i further attempts', async (event, count) => {
  const { node } = await waitingForLeader()
  await node.pass(16_000)
  node.asked.length = 0
  node.announce(event)
  await node.pass(600)
  expect(node.asked).toEqual([])
  node.announce(event) // A further event does not postpone the attempt.
  await node.pass(950)
  expect(node.asked).toHaveLength(count)
})

test('no event makes a node republish files that it is configured to keep', async () => {
  const { node } = await waitingForLeader('keep')
  node.announce({ kind: 'nodeUp' })
  await node.pass(2_000)
  expect(node.asked).toEqual([])
})

test("a queue's remaining file is still retried early after another one is done", async () => {
  const { node, salvager } = await waitingForLeader()
  await salvager.stop()
  await node.keep('2', ['b'])
  node.declare('q')
  await node.start()
  await node.pass(16_000)
  node.members.delete(TWO)
  node.declare('q')
  await node.pass(1_600)
  expect(node.taken).toEqual(['b', 'a'])
  expect(node.time.pendingTimers).toBe(0)
})

test('the wait starts at a second again after an attempt has made progress', async () => {
  const node = new SalvageNode()
  await node.keep('1', ['a', 'b'])
  node.declare('q')
  node.refuses = () => true
  const salvager = await node.start()
  await node.pass(14_000)
  node.refuses = (body) => body === 'b'
  await node.pass(1_400)
  const file = 'kept-aside/1.messages'
  const reason = 'the queue refuses them'
  expect(salvager.facts()).toEqual([
    { vhost: '/', queue: 'q', messages: 1, file, state: 'waiting', reason, published: 1 },
  ])
  node.refuses = () => false
  node.answersNothing = true
  await node.pass(1_000)
  expect(salvager.facts()).toMatchObject([{ state: 'publishing', reason: '' }])
})

test('a stopped salvager leaves no timer or listener', async () => {
  const { node, salvager } = await waitingForLeader()
  await node.pass(100)
  expect(salvager.isStopped).toBe(false)
  await salvager.stop()
  expect(salvager.isStopped).toBe(true)
  expect(node.time.pendingTimers).toBe(0)
  expect(node.listeners.size).toBe(0)
})

test('a node that stops while its queue answers the comparison writes and publishes nothing more', async () => {
  const node = new SalvageNode()
  await node.keep('1', ['a'], { compared: [[1, 1]] })
  node.declare('q')
  const salvager = await node.start()
  await node.pass(100)
  node.peer = () => {
    void salvager.stop()
    return { held: [] }
  }
  await node.pass(2_000)
  const { entries } = await (await SalvageStore.open(node.disk)).entries()
  expect(salvager.isStopped).toBe(true)
  expect(entries[0].facts.held).toBeUndefined()
  expect(node.takers.size).toBe(0)
})

test('stopping waits for the current attempt, which keeps its file, and begins no other', async () => {
  const node = new SalvageNode()
  for (const title of '12') await node.keep(title, ['a'])
  node.declare('q')
  node.answersNothing = true
  const salvager = await node.start()
  await node.pass(100)
  const folder = await node.disk.subdirectory('kept-aside')
  const openFiles = await node.time.until(salvager.stop().then(() => folder.openFiles))
  expect(openFiles).toBe(0)
  expect(folder.files.size).toBe(4)
  expect(node.time.pendingTimers).toBe(0)
  expect(node.warnings).toEqual([])
  expect(salvager.facts().map(({ reason }) => reason)).toEqual(['', ''])
})

test('a message file without facts is removed at the start', async () => {
  const node = new SalvageNode()
  await node.keep('1', ['a'])
  await (await node.disk.subdirectory('kept-aside')).remove('1.json')
  await node.start()
  expect(await node.files()).toEqual([])
})

test.each([
  [{ vhost: '' }, {}, 'the name of the queue is unknown'],
  [{ queue: '' }, {}, 'the name of the queue is unknown'],
  [{}, { exclusiveOwner: {} }, 'the queue is not durable'],
  [{}, { state: 'down' }, 'the queue is down'],
  [{ compared: [[1, 1]] }, {}, 'the queue leader did not report which messages it has'],
])('a file with %j for a queue with %j waits, because %s', async (facts, fields, reason) => {
  const node = new SalvageNode()
  await node.keep('1', ['a'], facts)
  node.declare('q', fields)
  const salvager = await node.start()
  await node.pass(100)
  expect([node.taken, salvager.facts()]).toMatchObject([[], [{ state: 'waiting', reason }]])
})

test('indexes are not compared with another queue of the same name', async () => {
  const node = new SalvageNode()
  await node.keep('1', ['a'], { compared: [[1, 1]] })
  node.declare('q', { uid: 10 as QueueUid })
  node.peer = () => ({ held: [[1, 1]] })
  await node.start()
  await node.pass(100)
  expect(node.asked).toEqual([])
  expect(node.taken).toEqual(['a'])
})

test('the queue is asked only once which messages it has, also across a restart', async () => {
  const node = new SalvageNode()
  await node.keep('1', ['a', 'b'], { compared: [[1, 2]] })
  node.declare('q')
  node.peer = () => ({ held: [[2, 1]] })
  node.refuses = () => true
  const before = await node.start()
  await node.pass(100)
  await before.stop()
  node.refuses = () => false
  await node.start()
  await node.pass(100)
  expect(node.asked.length).toBe(1)
  expect(node.taken).toEqual(['a'])
})

test.each([
  [{ leader: ONE }, false],
  [{ leader: TWO }, true],
  [{ lineage: LOST - 1 }, true],
  [{ uid: 10 }, true],
])('a former leader with the file %j reports its queue as finished: %s (SALVAGE-3)', async (facts, isFinished) => {
  const node = new SalvageNode()
  await node.keep('1', ['a'], facts)
  await (await SalvageStore.open(node.disk)).addLed(LOST, new Map([[9, []]]))
  const salvager = await node.start('keep')
  expect(salvager.finishedCopies(9)).toMatchObject(isFinished ? [{ lineage: LOST }] : [])
  expect(salvager.finishedCopies(11), 'a queue that it has not led').toEqual([])
})

test.each([
  ['damaged', true, 0],
  ['unreadable', false, 1],
])(
  'a file that is %s is tried again after five minutes (reported as damaged: %s)',
  async (kind, isDamaged, warnings) => {
    const node = new SalvageNode()
    await node.keep('1', ['a'])
    node.declare('q')
    const folder = await node.disk.subdirectory('kept-aside')
    const intact = folder.files.get('1.messages') as Buffer
    if (kind === 'damaged') folder.files.set('1.messages', Buffer.from(intact).fill(0, intact.length - 1))
    else folder.isUnreadable = (name) => name === '1.messages'
    await node.start()
    await node.pass(100)
    expect(node.registry.ownCopies({ uid: 9 })).toMatchObject([{ isDamaged }])
    expect(node.warnings.length).toEqual(warnings)
    folder.files.set('1.messages', intact)
    folder.isUnreadable = () => false
    node.refuses = () => true
    await node.pass(299_000)
    expect(node.takers.size).toBe(0)
    await node.pass(2_000)
    expect(node.takers.size).toBe(1)
    expect(node.registry.ownCopies({ uid: 9 })).toMatchObject([{ isDamaged: false }])
  },
)

test('the file that has been due for longest is tried first', async () => {
  const node = new SalvageNode()
  await node.keep('1', ['a'])
  await node.keep('2', ['b'], { queue: 'r' as QueueName, uid: 10 as QueueUid })
  await node.start()
  await node.pass(16_100)
  node.declare('r', { uid: 10 as QueueUid })
  await node.pass(100)
  node.declare('q')
  await node.pass(2_000)
  expect(node.taken).toEqual(['b', 'a'])
})

test('a message file without facts is removed at startup', async () => {
  const node = new SalvageNode()
  await (await (await SalvageStore.open(node.disk)).create('1')).close()

  await node.start()

  expect(await node.files()).toEqual([])
})

test('messages that the queue still has under a stricter limit stay saved, because it may drop them', async () => {
  const node = new SalvageNode()
  node.declare('q', { settings: { messageTtlMs: 5_000 } })
  await node.keep('1', ['a'], { limits: {}, compared: [[1, 1]] })
  node.peer = () => ({ held: [[1, 1]] })
  await node.start()
  await node.pass(5_000)

  node.peer = () => ({ held: [] })
  node.declare('q')
  await node.pass(2_000)

  expect(node.taken).toEqual(['a'])
})

test('a file does not overtake an earlier one of its queue (SALVAGE-7)', async () => {
  const node = new SalvageNode()
  node.declare('q')
  for (const body of 'abc') await node.keep(body, [body])
  let refusals = 2
  node.refuses = () => refusals-- > 0

  await node.start()
  await node.pass(4_500)

  expect(node.taken).toEqual(['a', 'b', 'c'])
})
