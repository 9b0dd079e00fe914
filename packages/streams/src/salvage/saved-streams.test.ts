/** `SavedStreams` with real saved files. The test plays the registry of copies. */

import { MemoryDisk } from '@warren/fakes'
import { rememberHistory } from '@warren/salvage'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, fakeNode, promisesSettled, streamRecord } from '../../test-support/stream-fakes.ts'
import { DivergedStreams } from './diverged-streams.ts'
import { SavedStreams } from './saved-streams.ts'

const NAME = { uid: 7, vhost: '/', name: 's' }
const OWN = { kind: 'own', contents: { 1: [[4, 1]] } }
const WAITING = { kind: 'waiting', reason: 'node b is unreachable' }
const RESOLVED = { kind: 'resolved' }

/** The node has one file with two messages. `header` is added to the file's header, and `state` can change later. */
async function setUp({ mode = 'keep', header = {}, disk = new MemoryDisk(), ...initial } = {}) {
  const node = fakeNode()
  const state = { decision: undefined, duty: OWN, isBlocked: false, queue: undefined, ...initial }
  const diverged = await DivergedStreams.open(disk, [7, 8], node.crc32)
  await diverged.save(NAME, undefined, chunkOf(4, ['x', 'y']))
  const [file] = diverged.files()
  Object.assign(diverged.sets.setOf(file).stream, header)

  const registry = {
    self: 'a',
    add: vi.fn(),
    declared: async () => {},
    decisionOn: () => state.decision && { action: state.decision },
    dutyFor: vi.fn(async () => state.duty),
  }
  const metadata = {
    current: { sites: { promotions: 1 }, includes: () => false, queueByUid() {}, queue: () => state.queue },
  }
  const saved = new SavedStreams({ ...node, diverged, registry, mode, metadata, isBlocked: () => state.isBlocked })
  return {
    ...node,
    state,
    diverged,
    registry,
    saved,
    file,
    copy: () => [...saved.copies(7)][0],
    async wake(): Promise<void> {
      saved.wake()
      await promisesSettled()
    },
    async seconds(count: number): Promise<void> {
      for (let second = 0; second < count; second += 1) {
        node.time.advance(1_000)
        await promisesSettled()
      }
    },
  }
}

describe('the list of copies', () => {
  test('is offered to the registry', async () => {
    const { registry, saved } = await setUp()
    expect(registry.add).toHaveBeenCalledWith(saved)
  })

  test.each([
    [undefined, 1],
    [7, 1],
    [8, 0],
  ])('for the stream %s has %i of the saved sets', async (uid, count) => {
    const { saved } = await setUp()
    expect([...saved.copies(uid)]).toMatchObject(Array(count).fill({ kind: 'stream', queue: 's', messages: 2 }))
  })

  test("includes a diverged log of a known stream until it has been compared with the leader's", async () => {
    const disk = new MemoryDisk()
    const metadata = {
      sites: { promotions: 0 },
      vhost() {},
      queues: () => [streamRecord()],
      members: () => [],
      member: () => ({}),
    }
    await rememberHistory(disk, { self: 'a', lineage: 3, incarnation: 1, metadata, partedOf: () => [] })
    const { saved, diverged } = await setUp({ disk })
    const comparing = (uid?: number) => [...saved.copies(uid)].filter(({ state }) => state === 'comparing')

    expect(comparing()).toMatchObject([{ uid: 7, queue: 's', lineage: 3, messages: 0 }])
    expect(comparing(7)).toHaveLength(1)
    expect(comparing(8)).toEqual([])

    diverged.compared(7)
    expect(comparing()).toEqual([])
  })

  test('shows the progress that the republisher reports', async () => {
    const { saved, file, copy } = await setUp({ mode: 'republish' })
    expect(copy().state).toBe('waiting')

    saved.report(file, '', 2)
    saved.report('unknown', '', 5)
    expect(copy()).toMatchObject({ state: 'publishing', published: 2, isDamaged: false })

    saved.report(file, 'bad checksum', 'damaged')
    expect(copy()).toMatchObject({ state: 'waiting', reason: 'bad checksum', published: 2, isDamaged: true })
  })
})

describe('without a decision (DIVERGED-5)', () => {
  test.each([
    [{ mode: 'keep' }, 'as configured'],
    [{ mode: 'republish', header: { sites: { promotions: 0 } } }, 'saved after a promotion'],
    [{ header: { declaration: [] }, queue: {} }, 'as configured'],
    [{ header: { declaration: [] } }, 'there is no such stream: republishing declares it again'],
  ])('a copy with %j is kept: %s', async (options, reason) => {
    const { saved, file, copy, wake } = await setUp(options)
    await wake()
    expect(copy()).toMatchObject({ state: 'kept', reason })
    expect(saved.permitFor(file)).toBeUndefined()
  })

  test('any other copy is republished whole, whatever the other nodes have', async () => {
    const { saved, file, wake, diverged } = await setUp({ mode: 'republish', duty: RESOLVED })
    await wake()
    expect(diverged.files()).toEqual([file])
    expect(saved.permitFor(file)).toBe('all')
  })

  test.each([
    ['keep', undefined],
    ['republish', 'all'],
  ])('an unreadable file in the mode %s has the permit %s', async (mode, permit) => {
    const { saved } = await setUp({ mode })
    expect(saved.permitFor('unreadable')).toBe(permit)
  })

  test('a resource alarm pauses republishing', async () => {
    const { saved, file, copy } = await setUp({ mode: 'republish', isBlocked: true })
    expect(saved.permitFor(file)).toBeUndefined()
    expect(copy().reason).toBe('a resource alarm blocks publishers')
  })

  test('a copy that another node has republished is deleted', async () => {
    const { wake, diverged, copy } = await setUp({ duty: RESOLVED })
    await wake()
    expect(diverged.files()).toEqual([])
    expect(copy()).toBeUndefined()
  })
})

describe('a decision to republish', () => {
  test('permits the share that is settled after it, which then never changes (REPUBLISH-3)', async () => {
    const { saved, file, state, wake } = await setUp()
    await wake()
    state.decision = 'republish'
    expect(saved.permitFor(file)).toBeUndefined()

    await wake()
    state.duty = { kind: 'own', contents: {} }
    await wake()
    expect(saved.permitFor(file)).toEqual(OWN.contents)
  })

  test.each([
    [{ duty: WAITING, isBlocked: true }, WAITING.reason],
    [{ header: { declaration: [''] } }, 'the saved declaration cannot be read: declare the queue'],
  ])('with %j waits: %s', async (options, reason) => {
    const { saved, file, copy, wake } = await setUp({ decision: 'republish', ...options })
    await wake()
    expect(saved.permitFor(file)).toBeUndefined()
    expect(copy()).toMatchObject({ state: 'waiting', reason })
  })

  test('needs no readable declaration if the stream exists', async () => {
    const { saved, file, wake } = await setUp({ decision: 'republish', header: { declaration: [''] }, queue: {} })
    await wake()
    expect(saved.permitFor(file)).toEqual(OWN.contents)
  })

  test('is overruled by a decision to discard', async () => {
    const { saved, file, state, wake, diverged } = await setUp({ decision: 'republish' })
    await wake()

    state.decision = 'discard'
    expect(saved.permitFor(file)).toBeUndefined()
    await wake()
    expect(diverged.files()).toEqual([])
  })
})

describe('settling with the other nodes', () => {
  test('is repeated at intervals that double, until the node stops', async () => {
    const { saved, registry, seconds, time } = await setUp({ duty: WAITING })
    saved.start()
    const attemptsBySecond = []
    for (let second = 1; second <= 8; second += 1) {
      await seconds(1)
      attemptsBySecond.push(registry.dutyFor.mock.calls.length)
    }
    expect(attemptsBySecond, 'after 1, 2, 4 and 8 s').toEqual([1, 2, 2, 3, 3, 3, 3, 4])

    await saved.stop()
    expect(time.pendingTimers).toBe(0)
  })

  test.each([
    ['the node has stopped', ({ saved }) => saved.stop()],
    ['the log is being saved', ({ diverged }) => diverged.whileSaving(7, () => new Promise(() => {}))],
  ])('does not begin if %s', async (_, event) => {
    const node = await setUp()
    event(node)
    await node.wake()
    expect(node.registry.dutyFor).not.toHaveBeenCalled()
  })

  test.each([
    ['stops', ({ saved }) => saved.stop()],
    ['begins to save more of the log', ({ diverged }) => diverged.whileSaving(7, () => new Promise(() => {}))],
  ])('deletes nothing if the node %s meanwhile', async (_, event) => {
    const node = await setUp({ duty: RESOLVED })
    node.saved.wake()
    event(node)
    await promisesSettled()
    expect(node.diverged.files()).toEqual([node.file])
  })

  test('runs once at a time, and a stopping node waits for it', async () => {
    const { saved, registry, wake } = await setUp({ duty: new Promise(() => {}) })
    const stopped = vi.fn()
    await wake()
    await wake()
    void saved.stop().then(stopped)
    await promisesSettled()

    expect(registry.dutyFor).toHaveBeenCalledOnce()
    expect(stopped).not.toHaveBeenCalled()
  })
})

test('a decision takes effect at once, however long the copy has waited', async () => {
  const { saved, state, seconds, wake, diverged } = await setUp()
  saved.start()
  await seconds(4)

  state.decision = 'discard'
  await wake()

  expect(diverged.files()).toEqual([])
})
