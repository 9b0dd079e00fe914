import { chunkEntries, chunkTracking } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, fakeNode, idsOf, subBatch, textsOf } from '../../test-support/stream-fakes.ts'
import { publisherIdsOf } from '../salvage/publisher-ids.ts'
import { ChunkIntake } from './chunk-intake.ts'

const offset = (name: string, value: bigint | undefined = 1n) => ({ kind: 'offset', name, value })
const offsets = (count: number, prefix = 'n') => Array.from({ length: count }, (_, i) => offset(prefix + i))
const state = (name: string, value?: string) => ({ kind: 'state', name, value })

/** A map that claims to have `unlisted` more names. */
class Names extends Map {
  unlisted = 0
  override get size(): number {
    return super.size + this.unlisted
  }
}

function setUp() {
  const node = fakeNode()
  const tracking = { sequences: new Names(), offsets: new Names(), states: new Names() }
  const chunks: Buffer[] = []
  const waiting = []
  const log = { tracking, firstOffset: 0, endOffset: 100, bufferFor: () => undefined }
  const leader = {
    record: { vhost: '/' },
    log,
    get nextOffset() {
      return log.endOffset
    },
    flush: vi.fn(),
    whenCommitted: (committed) => waiting.push({ committed, chunks: chunks.length }),
    append(builder) {
      const firstOffset = log.endOffset
      log.endOffset += builder.records
      chunks.push(builder.seal({ epoch: 1, firstIndex: 0, firstOffset, timeMs: 0 }, () => 0))
      for (const { kind, name, value } of chunkTracking(chunks.at(-1))) {
        if (value === undefined) tracking[`${kind}s`].delete(name)
        else tracking[`${kind}s`]?.set(name, value)
      }
    },
  }
  const intake = new ChunkIntake(leader, node, () => false)
  let sequence = 0
  const take = (chunk: Buffer, { from = 'b', ids = [], ...more } = {}): void => {
    sequence += 1
    intake.take(
      from,
      { incarnation: 1, sequence, publisher: '', ids: idsOf(...ids).toString('base64'), ...more },
      chunk,
    )
  }
  return {
    node,
    leader,
    intake,
    tracking,
    chunks,
    waiting,
    take,
    publish: (entries, more = {}) => take(chunkOf(0, entries), more),
    /** Stores the entries in a batch of their own, and returns whether it was accepted. */
    store(entries, user?: string): boolean {
      take(chunkOf(0, [], entries), { user })
      return node.network.sent.splice(0).length === 0
    },
    /** Ends the turn, and returns the texts of each chunk so far. */
    texts(): string[] {
      node.network.endTurn()
      return chunks.map((chunk) => textsOf(chunk).join(' '))
    },
  }
}

describe('chunks', () => {
  test('hold the batches of one turn with their filter values, and a sub-batch alone', () => {
    const { intake, leader, publish, texts } = setUp()
    publish(['a', 'b'])
    publish(['c#eu', 'd'], { from: 'c' })
    publish([subBatch(['e', 'f'])])
    publish(['g'])
    expect(texts()).toEqual(['a b c#eu d', '[2]', 'g'])
    expect(intake.published).toBe(7)
    expect(leader.flush.mock.calls.length).toBe(1)
  })

  test.each([
    ['bytes', 1_040_000, [2]],
    ['bytes', 1_040_001, [1, 1]],
    ['entries', 65_535, [65_535]],
    ['entries', 65_536, [1, 65_535]],
  ])('have a limit of %s: %i', (unit, total, expected) => {
    const { intake, take, chunks } = setUp()
    const first = chunkOf(0, ['x'])
    const second = chunkOf(0, [Buffer.alloc(unit === 'bytes' ? total - first.length - 64 : 4)])
    if (unit === 'entries') second.writeUInt16BE(total - 1, 2) // The header's count of entries.
    take(first)
    take(second)
    intake.seal()
    expect(chunks.map((chunk) => chunkEntries(chunk))).toEqual(expected)
  })

  test('start empty after a full one', () => {
    const { intake, take, publish, chunks } = setUp()
    const full = chunkOf(0, [Buffer.alloc(1_040_000)])
    full.writeUInt16BE(65_535, 2)
    take(full)
    for (const text of 'yz') publish([text])
    intake.seal()
    expect(chunks.map((chunk) => chunkEntries(chunk))).toEqual([65_535, 2])
  })

  test("are built in the log's buffer if it offers one", () => {
    const { leader, publish, texts, chunks } = setUp()
    const buffer = Buffer.allocUnsafeSlow(8192)
    leader.log.bufferFor = (bytes) => (bytes > 5000 ? buffer : undefined)
    publish(['x'.repeat(5000)])
    texts()
    expect(chunks[0].buffer).toBe(buffer.buffer)
  })

  test('are not appended after the epoch has ended', () => {
    const { intake, leader, publish, texts, waiting } = setUp()
    publish(['x'])
    intake.close()
    intake.seal()
    expect(texts()).toEqual([])
    expect(waiting).toEqual([])
    expect(leader.flush.mock.calls).toEqual([])
  })

  test('a batch is answered with its own chunk, and a duplicate with the end of the log', () => {
    const { node, publish, texts, waiting } = setUp()
    publish([subBatch(['x'])])
    publish(['y'])
    texts()
    publish(['y'], { sequence: 2 })
    expect(texts()).toEqual(['[1]', 'y'])
    expect(waiting.map(({ chunks }) => chunks)).toEqual([1, 2, 2])
    waiting[2].committed()
    expect(node.network.sent).toEqual([{ to: 'b', kind: 'committed', incarnation: 1, sequence: 2 }])
  })
})

describe('deduplication', () => {
  test.each([false, true])('a resent batch is discarded, also after its chunk is sealed: %s', (isSealed) => {
    const { intake, publish, texts } = setUp()
    const batches = { a: [1, 2], again: [1, 2], older: [1, 1], b: [1, 3], c: [2, 1] }
    for (const [text, [incarnation, sequence]] of Object.entries(batches)) {
      publish([text], { incarnation, sequence })
      if (isSealed) intake.seal()
    }
    publish(['d'], { from: 'c', incarnation: 2, sequence: 1 })
    expect(texts().join(' ')).toBe('a b c d')
  })

  test("a publisher's repeated ids are discarded, and the others are recorded with their offsets", () => {
    const { publish, texts, tracking, chunks } = setUp()
    publish(['plain'])
    publish(['a', 'b'], { publisher: 'p', ids: [0, 2] })
    publish(['b', 'c'], { publisher: 'p', ids: [2, 3] })
    publish(['b'], { publisher: 'p', ids: [2] })
    publish(['d'], { publisher: 'q', ids: [1] })
    texts()
    publish(['c', 'e'], { publisher: 'p', ids: [3, 4] })
    texts()
    publish(['f'])
    expect(texts()).toEqual(['plain a b c d', 'e', 'f'])
    expect(Object.fromEntries(tracking.sequences)).toEqual({ p: 4n, q: 1n })
    const recorded = (chunk) =>
      [...publisherIdsOf(chunk, 0)].map(([at, { publisher, id }]) => `${at} ${publisher}${id}`)
    expect(chunks.map(recorded)).toEqual([['101 p0', '102 p2', '103 p3', '104 q1'], ['105 p4'], []])
    expect(chunkTracking(chunks[2])).toEqual([state('amq.producer.b', '1 7')])
  })

  test('a new message below a salvaged sequence does not lower that sequence (SALVAGED-1)', () => {
    const { publish, texts, tracking } = setUp()
    publish(['a', 'b'], { publisher: 'amq.salvage.as.p', ids: [1, 5] })
    publish(['a', 'new'], { publisher: 'p', ids: [1, 2] })
    expect(texts()).toEqual(['a b new'])
    expect([...tracking.sequences]).toEqual([['p', 5n]])
  })

  test('salvage stores no checksums in a stream with 4,096 states, including those of the open chunk', () => {
    const { intake, publish, tracking } = setUp()
    tracking.states.unlisted = 4095
    intake.track([state('one more', '')])
    publish(['a'], { publisher: 'amq.salvage.as.p', ids: [1] })
    expect([...intake.tracking.states.keys()].filter((name) => name.includes('checksums'))).toEqual([])
  })

  test('the reset of a sequence overrides the ids of the same chunk, and an offset of that name does not', () => {
    const { intake, publish } = setUp()
    for (const publisher of 'pq') publish(['a'], { publisher, ids: [9] })
    intake.track([{ kind: 'sequence', name: 'p', value: undefined }, offset('q')])
    expect([...intake.tracking.sequences]).toEqual([['q', 9n]])
  })

  test.each([
    [9_996, 'pst', 'prst'],
    [9_996, 'st', 'qrst'],
    [9_997, 'st', 'rst'],
  ])('beyond 10,000 publishers the oldest idle ones are forgotten: %i more, and %s', (unlisted, active, kept) => {
    const { intake, publish, tracking } = setUp()
    for (const name of 'pqr') tracking.sequences.set(name, 1n)
    tracking.sequences.unlisted = unlisted
    for (const publisher of active) publish(['x'], { publisher, ids: [2] })
    expect([...intake.tracking.sequences.keys()].join('')).toBe(kept)
  })

  test('exactly 10,000 publishers are remembered', () => {
    const { intake, publish, tracking } = setUp()
    tracking.sequences.set('p', 1n).unlisted = 9_998
    publish(['x'], { publisher: 'q', ids: [2] })
    expect([...intake.tracking.sequences.keys()]).toEqual(['p', 'q'])
  })
})

describe('offsets and states', () => {
  test('of the open chunk are visible by name without sealing it', () => {
    const { intake, tracking, chunks, texts } = setUp()
    for (const name of ['kept', 'deleted']) {
      tracking.offsets.set(name, 1n)
      tracking.states.set(name, 'old')
    }
    intake.track([{ ...offset('deleted'), value: undefined }, state('deleted'), offset('o', 2n), state('s', 'new')])
    intake.track([{ kind: 'head', name: '', value: 1n }])
    const values = ['kept', 'deleted', 'o', 's', ''].map((name) => [intake.offset(name), intake.state(name)].join())
    expect(values).toEqual(['1,old', ',', '2,', ',new', ','])
    expect(chunks).toEqual([])
    expect(texts()).toEqual([''])
    tracking.offsets.clear()
    tracking.states.clear()
    expect(intake.offset('o')).toBeUndefined()
    expect(intake.state('s')).toBeUndefined()
  })

  test('have a common limit of 65,536 names, which counts each new name once', () => {
    const { intake, tracking, store } = setUp()
    tracking.offsets.set('old', 1n).unlisted = 60_000
    tracking.states.set('oldState', '').unlisted = 5_531
    intake.track([state('oldState', 'x'), state('gone'), { kind: 'sequence', name: 'p', value: 1n }, state('old', '')])
    expect(store(offsets(3))).toBe(false)
    expect(store(offsets(2))).toBe(true)
    expect(store(offsets(2))).toBe(true)
    expect(store(offsets(3))).toBe(false)
    expect(store([offset('old'), { ...offset('gone'), value: undefined }, state('any', '')])).toBe(true)
  })

  test.each([
    ['offset', false],
    ['state', true],
  ])('are separate names: after a state with the name of a stored %s, one more fits: %s', (kind, isAdmitted) => {
    const { intake, tracking } = setUp()
    tracking[`${kind}s`].set('name', '').unlisted = 65_534
    intake.track([state('name', 'x')])
    expect(intake.admitNames(1, undefined)).toBe(isAdmitted)
  })

  test('of the open chunk each count', () => {
    const { intake, tracking } = setUp()
    tracking.offsets.unlisted = 65_533
    intake.track(offsets(3))
    expect(intake.admitNames(1, undefined)).toBe(false)
  })

  test('of a sealed chunk are not counted twice', () => {
    const { intake, tracking, store } = setUp()
    tracking.offsets.unlisted = 65_534
    intake.track([offset('first')])
    intake.seal()
    expect(store([offset('last')])).toBe(true)
  })

  test('beyond the limit, each user has an allowance of 1,024, which is returned below the limit', () => {
    const { intake, tracking } = setUp()
    tracking.offsets.unlisted = 65_536
    const admitted = [1000, 25, 24, 1].map((count) => intake.admitNames(count, 'u'))
    expect(admitted).toEqual([true, false, true, false])
    expect(intake.admitNames(1, 'v')).toBe(true)
    expect(Object.fromEntries(intake.tracking.states)).toEqual({ 'amq.names.u': '1024', 'amq.names.v': '1' })
    tracking.offsets.unlisted = 65_533
    expect(intake.admitNames(1, 'u')).toBe(true)
    expect([...intake.tracking.states.keys()]).toEqual(['amq.names.v'])
  })

  test('below the limit, admitting a name writes nothing', () => {
    const { intake, texts } = setUp()
    expect(intake.admitNames(1, 'u')).toBe(true)
    expect(texts()).toEqual([])
  })

  test.each([
    [262_143, true],
    [262_144, false],
  ])('the allowances end at 262,144 names: %i', (names, isAdmitted) => {
    const { intake, tracking } = setUp()
    tracking.offsets.unlisted = names
    expect(intake.admitNames(1, 'u')).toBe(isAdmitted)
  })

  test('a refusal names the limit, and messages are still stored when memory for names is used up', () => {
    const { node, tracking, take, publish, texts } = setUp()
    tracking.offsets.unlisted = 65_536
    take(chunkOf(0, [], offsets(1)))
    tracking.offsets.unlisted = 0
    node.account.node.setLimit('deduplication', 0)
    take(chunkOf(0, [], offsets(1)))
    publish(['x'])
    expect(texts()).toEqual(['x'])
    expect(tracking.offsets.size).toBe(0)
    expect(node.network.sent).toMatchObject([
      { to: 'b', kind: 'refused', sequence: 1, reason: expect.stringContaining('at most 65536 consumer offsets') },
      { to: 'b', kind: 'refused', sequence: 2, reason: expect.stringContaining('memory for deduplication ids') },
    ])
  })
})

describe('at the limit of names', () => {
  /** Retention has passed the offsets n0 and n1. */
  function full() {
    const parts = setUp()
    parts.intake.track(offsets(2))
    parts.intake.seal()
    parts.tracking.offsets.unlisted = 65_534
    parts.leader.log.firstOffset = 50
    return parts
  }

  test('an offset that retention has passed makes room for one new name', () => {
    const { intake, tracking, store } = full()

    expect(store([offset('new', 60n)], 'guest')).toBe(true)

    expect([...intake.tracking.offsets.keys()]).toEqual(['n1', 'new'])
    expect(tracking.states.has('amq.names.guest'), 'no allowance is used').toBe(false)
  })

  test('new names are refused again once no offset is obsolete', () => {
    const { store } = full()

    expect(store([offset('a', 60n), offset('b', 60n)])).toBe(true)
    expect(store([offset('c', 60n)])).toBe(false)
  })

  test('obsolete offsets also make room when the memory for names is used up', () => {
    const { node, tracking, store } = full()
    tracking.offsets.unlisted = 0
    node.account.node.setLimit('deduplication', 0)

    expect(store([offset('a', 60n)])).toBe(true)
    expect(store([offset('b', 60n)])).toBe(false)
  })
})
