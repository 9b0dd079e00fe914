import { INITIAL_SITES, INTERNAL_STREAM_STATES } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { streamRecord } from '../test-support/stream-fakes.ts'
import { StreamSites } from '../test-support/stream-sites.ts'
import { isResetDue, resetEntries, resetPositions } from './promotion-reset.ts'

const offset = (name: string, value: number) => ({ kind: 'offset', name, value: BigInt(value) })
const state = (name: string, value: string) => ({ kind: 'state', name, value })
const offsetsOf = (sites: StreamSites) => Object.fromEntries(sites.service().intake.tracking.offsets)

/** The offset of the consumer `c` was 0 at the released mark, and is 2 now. */
async function consumed(): Promise<StreamSites> {
  const sites = await StreamSites.open()
  await sites.publish(['one', 'two', 'three'])
  await sites.track(offset('c', 0))
  const { round } = await sites.mark()
  await sites.track(offset('c', 1))
  await sites.mark()
  await sites.track(offset('c', 2), offset('new', 2))
  await sites.mark(round)
  return sites
}

describe('a forced promotion', () => {
  test('resets the offsets to the released mark, and keeps the messages (PROMOTED-1, STANDBY-STREAM-6)', async () => {
    const sites = await consumed()
    await sites.changeSite(false)
    expect(offsetsOf(sites)).toEqual({ c: 0n })
    expect(await sites.texts('s')).toBe('one two three')
    expect(sites.errors).toEqual([])
  })

  test('returns an offset that is newer than the released mark to the start of the log (PROMOTED-5)', async () => {
    const settings = { type: 'stream', values: {}, stream: { segmentBytes: 1_000, bytesMax: 4_000 } }
    const sites = await StreamSites.open('as', { settings })
    await sites.publish(Array.from({ length: 10 }, () => 'm'.repeat(1_000)))
    await sites.seconds(2)
    await sites.releaseAll()
    await sites.track(offset('new', 9))
    await sites.changeSite(false)

    const { firstOffset } = sites.service().leader.log
    expect(firstOffset).toBeGreaterThan(0)
    expect(offsetsOf(sites)).toEqual({ new: BigInt(firstOffset - 1) })
  })

  test('names the consumers whose offsets it has to delete (PROMOTED-5)', async () => {
    const sites = await consumed()
    await sites.changeSite(false)
    expect(sites.warnings.map(({ names }) => names)).toEqual([['new']])
  })

  test('keeps the sequences, claims and batches of publishers (PROMOTED-3)', async () => {
    const sites = await consumed()
    const kept = [state('amq.claim.p', 'id'), state('amq.producer.a', '1 5')]
    await sites.track({ kind: 'sequence', name: 'p', value: 9n }, ...kept, state('amq.commit.x 1', '{}'))
    await sites.changeSite(false)
    const { sequences, states } = sites.service().intake.tracking
    expect(sequences.get('p')).toBe(9n)
    expect([...states.keys()]).toEqual(['amq.claim.p', 'amq.producer.a', INTERNAL_STREAM_STATES.offsetFloor])
  })

  test('resets them once, also when the leader restarts or changes (PROMOTED-2)', async () => {
    const sites = await consumed()
    await sites.changeSite(false, { mirrors: ['t'] })
    await sites.start('t')
    await sites.track(offset('c', 1))

    await sites.stop('s', { isCrash: true })
    await sites.elect('s')
    await sites.start('s')
    expect(offsetsOf(sites), 'after a restart').toEqual({ c: 1n })
    await sites.elect('t', { mirrors: ['s'], syncSet: ['t'] })
    expect(offsetsOf(sites), 'on another leader').toEqual({ c: 1n })
  })

  test('leaves nothing for a leader without the released index to reset (PROMOTED-2)', async () => {
    const sites = await consumed()
    await sites.releaseAll()
    await sites.changeSite(false, { mirrors: ['t'] })
    await sites.start('t')
    await sites.elect('t', { mirrors: ['s'], syncSet: ['t'] })
    expect(offsetsOf(sites)).toEqual({ c: 2n, new: 2n })
  })

  test('keeps the released offsets although the standby crashes right after the mark (RELEASED-1)', async () => {
    const sites = await consumed()
    await sites.releaseAll()
    await sites.stop('s', { isCrash: true })
    await sites.changeSite(false)
    expect(offsetsOf(sites)).toEqual({ c: 2n, new: 2n })
  })

  test('is preceded by no clean mark while the standby has not stored a release (STANDBY-STREAM-4)', async () => {
    const sites = await consumed()
    const { round } = await sites.mark()
    sites.freeze('s')

    const releasing = await sites.mark(round)
    expect(releasing.report, 'while the standby is frozen').toBeUndefined()
    await sites.thaw('s')
    expect(releasing.report).toMatchObject({ isClean: true })
  })

  test('resets to the start of the log if the file of the indexes is damaged (RELEASED-1)', async () => {
    const sites = await consumed()
    await sites.stop('s')
    await (await sites.disk('s').subdirectory('streams')).replaceFile('released.json', Buffer.from('{"form'))
    await sites.changeSite(false)
    expect(offsetsOf(sites)).toEqual({})
  })

  test('does not count chunks that have replaced the released ones (RELEASED-2)', async () => {
    const sites = await consumed()
    await sites.stop('a')
    await sites.disk('a').removeDirectory('streams')
    // With a standby replica, the leader would restore its log.
    await sites.stop('s')
    await sites.elect('a', { standby: undefined })
    await sites.start('a')
    await sites.place({ standby: 's' })
    await sites.start('s')
    await sites.publish(['other'])
    await sites.track(offset('c', 0))
    await sites.changeSite(false)
    expect(await sites.texts('s')).toBe('other')
    expect(offsetsOf(sites)).toEqual({})
  })

  test('lets a standby without files lead an empty stream', async () => {
    const sites = await StreamSites.open('as', { standby: undefined })
    await sites.publish(['one'])
    await sites.changeSite(false, { standby: undefined })
    expect(sites.service().leader.mayAppend).toBe(true)
    await sites.publish(['new'])
    await sites.track(offset('c', 0))
    await sites.elect('s')
    expect(offsetsOf(sites)).toEqual({ c: 0n })
  })
})

test('a switchover keeps the offsets, and the former leader continues as the standby replica', async () => {
  const sites = await consumed()
  await sites.changeSite(true)
  await sites.start('a')
  await sites.publish(['four'])
  expect(offsetsOf(sites)).toEqual({ c: 2n, new: 2n })
  expect(await sites.texts('a')).toBe('one two three four')
  expect(sites.nodes.get('a').storage.diverged.files()).toEqual([])
})

describe('a group', () => {
  const tracking = (position: number | undefined, group?: object) => ({
    sequences: new Map(),
    offsets: new Map(position === undefined ? [] : [['g', BigInt(position - 1)]]),
    states: new Map(group === undefined ? [] : [['group:g', JSON.stringify(group)]]),
  })
  const reset = (released, current) =>
    resetEntries(released, current, { firstOffset: 0, endOffset: 50 }).map(({ kind, value }) =>
      kind === 'state' ? JSON.parse(value) : value,
    )
  const holder = { node: 'a', incarnation: 1, id: 1 }

  test('returns to its released position and ranges, without a holder, and all messages count as delivered', () => {
    const released = tracking(10, { generation: 1, holder, missed: 0, deliveredEnd: 0, finished: [12, 13] })
    const current = tracking(30, { generation: 3, holder, missed: 2, deliveredEnd: 20, finished: [32, 33] })
    expect(reset(released, current)).toEqual([9n, { generation: 3, missed: 0, deliveredEnd: 50, finished: [12, 13] }])
  })

  test.each([
    [20, [19n, { generation: 1, missed: 0, deliveredEnd: 50, start: 20 }]],
    [0, [undefined, { generation: 1, missed: 0, deliveredEnd: 50, start: 0, isAtStart: true }]],
  ])('that is newer than the released mark returns to its start at %i (PROMOTED-4)', (start, expected) => {
    const current = tracking(30, { generation: 1, holder, missed: 0, deliveredEnd: 0, start })
    expect(reset(tracking(undefined), current)).toEqual(expected)
  })
})

describe('the reset', () => {
  const trackingOf = (offsets = {}, states = {}) => ({
    offsets: new Map(Object.entries(offsets)),
    states: new Map(Object.entries(states).map(([name, value]) => [name, JSON.stringify(value)])),
  })
  const RETAINED = { firstOffset: 5, endOffset: 50 }

  test.each([
    ['an offset', trackingOf({ g: 9n }, { 'group:g': {} }), 9n],
    ['the start of the stream', trackingOf({}, { 'group:g': { isAtStart: true } }), undefined],
    ['absent, with a start at 0', trackingOf(), undefined, 0],
  ])("keeps a group's released position that is %s", (_, released, value, start = 20) => {
    const current = trackingOf({ g: 30n }, { 'group:g': { start } })
    expect(resetEntries(released, current, RETAINED)).toContainEqual({ kind: 'offset', name: 'g', value })
  })

  test('writes only the values that differ, including the end of the parent partition (PROMOTED-1)', () => {
    const released = trackingOf({ c: 9n }, { 'amq.commit.x 1': {} })
    const current = trackingOf({ c: 9n }, { 'amq.commit.x 1': {}, 'parent-end': 8 })
    expect(resetEntries(released, current, RETAINED)).toEqual([{ kind: 'state', name: 'parent-end', value: undefined }])
  })

  async function resetFrom(tracking: object, isWanted = true) {
    const node = {
      metadata: { current: { sites: INITIAL_SITES } },
      released: { indexIn: () => 0 },
      log: { info: vi.fn(), warn: vi.fn() },
    }
    const log = { firstOffset: 0, endOffset: 50, tracking, trackingAt: async () => trackingOf(), append: vi.fn() }
    await resetPositions(node, streamRecord(), log, () => isWanted)
    return { ...node.log, append: log.append }
  }

  test('appends nothing if the epoch has ended meanwhile', async () => {
    const { append } = await resetFrom(trackingOf({ c: 1n }), false)
    expect(append).not.toHaveBeenCalled()
  })

  test.each([
    ['a group', 1, trackingOf({ g: 3n }, { 'group:g': { start: 0 } })],
    ['only a state', 0, trackingOf({}, { 'parent-end': 8 })],
  ])('of %s logs %i notices and no warning (PROMOTED-5)', async (_, notices, tracking) => {
    const { info, warn } = await resetFrom(tracking)
    expect(info).toHaveBeenCalledTimes(notices)
    expect(warn).not.toHaveBeenCalled()
  })

  test.each([
    ['an empty log', false, { endIndex: 0, epochs: [] }],
    ['a log with a later epoch of the lost history', true, { endIndex: 1, epochs: [{ epoch: 200 }] }],
  ])('of %s is due: %s (PROMOTED-2)', (_, isDue, log) => {
    const metadata = {
      sites: { lastChange: { begunAt: 100, isPlanned: false } },
      includes: () => false,
    }
    expect(isResetDue(metadata, streamRecord(), log)).toBe(isDue)
  })
})
