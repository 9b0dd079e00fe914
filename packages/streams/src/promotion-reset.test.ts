import { describe, expect, test } from 'vitest'
import { StreamSites } from '../test-support/stream-sites.ts'
import { resetEntries } from './promotion-reset.ts'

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
    const settings = { type: 'stream', stream: { segmentBytes: 1_000, bytesMax: 4_000 } }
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
    expect([...states.keys()]).toEqual(['amq.claim.p', 'amq.producer.a'])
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
    await sites.elect('a')
    await sites.start('a')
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
