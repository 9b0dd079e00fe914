/** Files that wait for an operator, and share their messages with the copies of other nodes (SALVAGE-5, SALVAGE-6). */
import { crc32 } from 'node:zlib'
import { fail, ok, SILENT_LOG } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { currentCluster, declareQueue, hare, mole } from '../../model/src/metadata.arbitrary.ts'
import { LOST, SalvageNode } from '../test-support/salvage-node.ts'
import { savedCopy } from '../test-support/saved-copies.ts'
import { CopyRegistry } from './copies/copy-registry.ts'
import { finishedCopy } from './copies/saved-copy.ts'
import { SalvageStore } from './files/salvage-store.ts'
import { declarationOf } from './history/lost-declaration.ts'
import { Salvager } from './salvager.ts'

/** The node hare, with real metadata. The node mole leads the queue `q`, and gives `answer` to every question. */
class KeepingNode extends SalvageNode {
  readonly cluster = currentCluster([hare, mole])
  readonly handlers = new Map()
  readonly events: string[] = []
  answer: object | undefined = { copies: [] }
  isAnswerDelayed = false
  uid: number
  registry: CopyRegistry
  salvager: Salvager

  constructor() {
    super()
    this.cluster.do(declareQueue('q', { leader: mole }))
    this.uid = this.cluster.queue('q').uid
  }

  get copies() {
    return [...this.salvager.copies(undefined)]
  }

  async save(title: string, facts = {}, bodies = ['a', 'b', 'c']): Promise<this> {
    await this.keep(title, bodies, { uid: this.uid, leader: hare, comparedIn: 0, runs: [[1, bodies.length]], ...facts })
    return this
  }

  async run(mode = 'keep'): Promise<this> {
    const { disk, time } = this
    const log = { ...SILENT_LOG, info: (text) => this.events.push(text), warn: (text) => this.warnings.push(text) }
    const options = { disk, crc32, self: hare, mode, clock: time, timers: time, log, metadata: this.#access() }
    this.registry = await CopyRegistry.open(options)
    const parts = { store: await SalvageStore.open(disk), registry: this.registry, port: this.#port() }
    this.registry.serve()
    this.salvager = await Salvager.start({ ...options, ...parts })
    await this.pass(10)
    return this
  }

  async decide(action: string, title = '1'): Promise<void> {
    await this.registry.decideOn(hare, [title], { action, atMs: 5, nodes: [hare] })
    await this.registry.startOn(hare)
    await this.pass(1)
  }

  /** The other node has republished the first `count` messages. */
  resolveElsewhere(count: number): void {
    this.answer = { copies: [savedCopy(mole, { uid: this.uid, isResolved: true, contents: { 0: [[1, count]] } })] }
  }

  #access() {
    return {
      current: this.cluster.metadata,
      propose: (command, done) => done(this.cluster.apply(command).outcome),
      reachable: () => true,
      handle: (name, handler) => this.handlers.set(name, handler),
      onEvents: (listener) => {
        this.listeners.add(listener)
        return () => this.listeners.delete(listener)
      },
      request: (node, name, payload, done) => {
        if (node === hare) this.handlers.get(name)(hare, payload, done)
        else this.#askPeer(payload, done)
      },
    }
  }

  #askPeer(question: Uint8Array, done: (result: unknown) => void): void {
    this.asked.push(question)
    const answer = Buffer.from(JSON.stringify({ lineage: this.cluster.metadata.lineage, ...this.answer }))
    const result = this.answer === undefined ? fail({ kind: 'timeout' }) : ok(answer)
    if (this.isAnswerDelayed) this.time.after(100, () => done(result))
    else done(result)
  }

  #port() {
    return {
      isBlocked: () => false,
      damagedRuns: () => [],
      publish: (_queue, { source, contentStart, contentEnd }, tracker, seqNo) => {
        const body = source.toString('latin1', contentStart, contentEnd)
        tracker.expect(seqNo, 1)
        this.taken.push(body)
        if (this.refuses(body)) tracker.partFailed(seqNo, { cause: 'leaderUnreachable' })
        else if (!this.answersNothing) tracker.partDone(seqNo)
      },
    }
  }
}

const withFile = (facts = {}, bodies?: string[]) => new KeepingNode().save('1', facts, bodies)
const keeping = async (facts = {}, bodies?: string[]) => (await withFile(facts, bodies)).run()
/** Covers the shortest retry delay of 1 s, and the salvager's next tick, at most 500 ms later. */
const RETRY_MS = 1_600
const UNKNOWN_QUEUE = { uid: 999, queue: 'lost' }

test.each([
  ['keep', { declaration: [] }, 'as configured'],
  ['keep', UNKNOWN_QUEUE, 'as configured'],
  ['keep', { promotion: 'newSite' }, 'as configured'],
  ['republish', { promotion: 'oldSite' }, 'saved after a promotion'],
])('in the mode %s, a file with %j is kept', async (mode, facts, reason) => {
  const node = await (await withFile(facts)).run(mode)

  expect(node.copies).toMatchObject([{ state: 'kept', reason }])
  expect(node.taken).toEqual([])
})

test('a file of the promoted site is republished without an operator, and reported as resolved', async () => {
  const node = await (await withFile({ promotion: 'newSite' })).run('republish')

  expect(node.taken).toEqual(['a', 'b', 'c'])
  expect(node.registry.ownCopies({})).toMatchObject([{ isResolved: true }])
})

test('a discarded file is deleted without being published', async () => {
  const node = await keeping()

  await node.decide('discard')

  expect(await node.files()).toEqual(['decisions'])
  expect(node.taken).toEqual([])
  expect(node.events).toContain('salvage: discarded saved messages')
})

test('republishing skips the messages that another node has republished', async () => {
  const node = await keeping()
  node.resolveElsewhere(2)

  await node.decide('republish')

  expect(node.taken).toEqual(['c'])
  expect(node.events).toContain('salvage: republishing finished')
})

test('republishing waits for a node that has already started with the same messages', async () => {
  const node = await keeping()
  node.answer = { copies: [savedCopy(mole, { uid: node.uid, isStarted: true })] }

  await node.decide('republish')

  expect(node.copies).toMatchObject([{ state: 'waiting', reason: 'another node has a copy, and republishes it first' }])
})

test('a file is not republished before its queue has reported which messages it has', async () => {
  const node = await keeping({ compared: [[1, 3]] })
  expect(node.copies).toMatchObject([{ state: 'comparing' }])
  expect(node.warnings, 'a kept file is not expected to be republished').toEqual([])

  await node.decide('republish')

  expect(node.taken).toEqual([])
  expect(node.warnings).toHaveLength(1)
})

test('a missing queue is declared again, but only after the decision to republish', async () => {
  const node = new KeepingNode()
  const { metadata } = node.cluster
  const declaration = declarationOf(metadata, { ...node.cluster.queue('q'), name: 'lost' })
  await (await node.save('1', { ...UNKNOWN_QUEUE, declaration })).run()
  expect(node.copies[0].reason).toMatch('republishing declares it again')
  expect(metadata.queue('/', 'lost')).toBeUndefined()

  await node.decide('republish')

  expect(node.taken).toEqual(['a', 'b', 'c'])
})

test.each(['keep', 'republish'])('in the mode %s, republishing does not start without a queue', async (mode) => {
  const node = await (await withFile(UNKNOWN_QUEUE)).run(mode)

  await node.decide('republish')

  expect(node.copies).toMatchObject([{ state: 'waiting', reason: 'there is no such queue' }])
  expect(node.events).not.toContain('salvage: republishing started')
})

test('a partly republished copy counts the confirmed messages, but not the skipped ones', async () => {
  const node = await keeping()
  node.resolveElsewhere(1)
  node.refuses = (body) => body === 'c'

  await node.decide('republish')

  expect(node.copies).toMatchObject([{ published: 1, messages: 1 }])
  expect(node.events).not.toContain('salvage: republishing finished')
})

describe('a file whose other replica has not answered for a while', () => {
  async function unanswered(facts = {}): Promise<KeepingNode> {
    const node = await Object.assign(await withFile(facts), { answer: undefined }).run()
    await node.pass(8_000)
    return node
  }

  test('is deleted soon after that node returns and reports its messages as resolved', async () => {
    const node = await unanswered()
    node.announce({ kind: 'memberChanged' })
    await node.pass(RETRY_MS)

    node.resolveElsewhere(3)
    await node.pass(RETRY_MS)

    expect(await node.files()).toEqual([])
  })

  test('is retried soon after a decision', async () => {
    const node = await unanswered({ compared: [[1, 3]] })
    await node.decide('republish')

    node.answer = { copies: [], held: [[1, 1]] }
    await node.pass(RETRY_MS)

    expect(node.taken).toEqual(['b', 'c'])
  })
})

describe('a long file that is being republished', () => {
  const MESSAGES = 200

  async function publishing(): Promise<KeepingNode> {
    const node = await keeping({}, new Array(MESSAGES).fill('m'))
    await node.decide('republish')
    return node
  }

  test('is reported as started', async () => {
    expect((await publishing()).copies).toMatchObject([{ state: 'publishing', isStarted: true }])
  })

  test.each([
    ['it is discarded', (node) => node.decide('discard'), false],
    ['the node stops', (node) => void node.salvager.stop(), true],
  ])('publishes no more once %s', async (_, interrupt, isFileLeft) => {
    const node = await publishing()
    const sent = node.taken.length
    expect(sent, 'messages remain').toBeLessThan(MESSAGES)

    await interrupt(node)
    await node.pass(100)

    expect(node.taken).toHaveLength(sent)
    expect((await node.files()).includes('1.messages')).toBe(isFileLeft)
  })
})

test('while one file is republished, others are discarded and checked, but not republished', async () => {
  const node = Object.assign(new KeepingNode(), { answersNothing: true })
  for (const uid of [1001, 1002, 1003]) await node.save(`${uid}`, { uid, runs: [[uid, 3]] })
  await (await node.save('kept')).run()
  await node.decide('republish', '1001')

  await node.decide('discard', '1002')
  await node.decide('republish', '1003')
  node.resolveElsewhere(3)
  node.announce({ kind: 'nodeUp' })
  await node.pass(RETRY_MS)

  expect(node.copies).toMatchObject([
    { id: '1001', state: 'publishing' },
    { id: '1003', state: 'waiting' },
  ])
})

test('the copies of one queue can be listed alone', async () => {
  const node = await (await (await withFile()).save('2', UNKNOWN_QUEUE)).run()

  expect([...node.salvager.copies(node.uid)]).toMatchObject([{ id: '1' }])
})

test.each([
  ['has led the queue', {}, false, [mole]],
  ['was a mirror', { leader: mole }, false, undefined],
  ['has not recorded that it led the queue', { uid: 999 }, false, undefined],
  ['does not know the lost history', { lost: undefined }, false, undefined],
  ['has an unreadable file', {}, true, undefined],
])(
  'only an intact former leader answers for its mirrors (SAVED-4): the node %s',
  async (_, facts, isUnreadable, nodes) => {
    const node = await withFile({ lost: { epoch: 1, epochs: [], syncSet: [], parted: [] }, ...facts })
    await (await SalvageStore.open(node.disk)).addLed(LOST, new Map([[node.uid, [mole]]]))
    if (isUnreadable) await node.save('2', { formatVersion: 99 })

    await node.run()

    expect(node.copies[0].mayHaveMore).toEqual(nodes)
  },
)

test('a decision to republish is not lost to a check that began before it', async () => {
  const node = await Object.assign(await withFile(), { isAnswerDelayed: true }).run()

  await node.decide('republish')
  await node.pass(2_000)

  expect(node.taken).toEqual(['a', 'b', 'c'])
})

test('only some of many kept files are checked at once', async () => {
  const node = Object.assign(new KeepingNode(), { isAnswerDelayed: true })
  for (let uid = 1000; uid < 1050; uid += 1) await node.save(`${uid}`, { uid })

  await node.run()

  expect(node.asked.length).toBeGreaterThan(0)
  expect(node.asked.length).toBeLessThan(50)
})

test('a decision on one file causes no new check of the others', async () => {
  const node = await (await (await withFile()).save('2', UNKNOWN_QUEUE)).run()
  node.asked.length = 0

  await node.decide('discard')

  expect(node.asked).toEqual([])
})

test('a file whose queue name is unknown is kept without a comparison', async () => {
  expect((await keeping({ queue: '', compared: [[1, 3]] })).copies).toMatchObject([{ state: 'kept' }])
})

test('a node that was never promoted reports no promoted index', async () => {
  const node = await new KeepingNode().run()
  node.handler = node.handlers.get('salvage')

  expect(node.ask({ kind: 'promoted', lineage: 0, promotions: 0, uids: [node.uid] })).toMatchObject({ promoted: [0] })
})

describe('without a decision, a former mirror (SALVAGE-3, SAVED-4)', () => {
  const finished = (fields = {}) => finishedCopy({ node: mole, uid: 1, lineage: LOST, mayHaveMore: [], ...fields })
  const open = (fields = {}) =>
    savedCopy(mole, { lost: { leader: mole, epoch: 1, epochs: [] }, mayHaveMore: [], ...fields })

  test.each([
    ['waits for a leader that does not answer', undefined, 1, ''],
    ['waits for a leader that is still in the lost history', { copies: [], lineage: LOST }, 1, ''],
    ['waits while its leader has a file', { copies: [open({ contents: {} })] }, 1, ''],
    ['deletes its copy when its leader has finished', { copies: [finished()] }, 0, ''],
    ['republishes if it may have had more than its leader', { copies: [finished({ mayHaveMore: [hare] })] }, 0, 'abc'],
    ['republishes if its leader has finished another history', { copies: [finished({ lineage: 3 })] }, 0, 'abc'],
    ['republishes if its leader cannot read its file', { copies: [open({ isDamaged: true })] }, 0, 'abc'],
  ])('%s', async (_, answer, files, taken) => {
    const node = await withFile({ leader: mole })
    node.answer = answer

    await node.run('republish')

    expect(node.copies).toHaveLength(files)
    expect(node.taken.join('')).toBe(taken)
  })
})
