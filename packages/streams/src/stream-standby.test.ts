import { describe, expect, test } from 'vitest'
import { StreamSites, UID } from '../test-support/stream-sites.ts'

const MIB = 1_048_576
const DAY_MS = 86_400_000
const WITH_MIRROR = { mirrors: ['b'], syncSet: ['a', 'b'] }
const large = (count: number, bytes = MIB / 4) => Array.from({ length: count }, (_, n) => String(n).padEnd(bytes))
const waitingBytes = (sites: StreamSites) => sites.frozen.get('s').reduce((sum, { bytes }) => sum + bytes, 0)
const part = (id: string) => ({
  kind: 'state',
  name: `amq.commit.${id} 1`,
  value: JSON.stringify({ id, attempt: 1, settlements: [] }),
})

describe('a standby replica', () => {
  test('receives a chunk only when it is committed (STANDBY-STREAM-1)', async () => {
    const sites = await StreamSites.open('abs', WITH_MIRROR)
    await sites.publish(['one'])
    sites.freeze('b')
    await sites.publish(['two'])
    await sites.stop('s')
    await sites.start('s')
    expect(await sites.texts('s')).toBe('one')

    await sites.thaw('b')
    expect(await sites.texts('s')).toBe('one two')
    expect((await sites.log('s')).commitIndex, 'for its retention').toBe(2)
  })

  test('delays neither the first chunk nor a commit while it is frozen (STANDBY-STREAM-2)', async () => {
    const sites = await StreamSites.open('as', { standby: undefined })
    sites.freeze('s')
    await sites.place({ standby: 's' })
    expect(sites.service().leader.mayAppend).toBe(true)
    await sites.publish(['one'])
    expect(sites.service().leader.log.commitIndex).toBe(1)
  })

  test('costs a fixed amount while it is frozen, and lets a new mirror catch up (STANDBY-STREAM-3)', async () => {
    const sites = await StreamSites.open('abs')
    const uids = [11, 12, 13, 14, 15, 16, 17, 18]
    await sites.place({}, uids)
    sites.freeze('s')
    for (const uid of uids) await sites.publish(large(6), uid)
    expect(waitingBytes(sites)).toBeLessThan(3.5 * MIB)

    const records = sites.frozen.get('s').length
    for (const uid of uids) await sites.publish(['more'], uid)
    await sites.seconds(3)
    expect(sites.frozen.get('s').length, 'records for the standby').toBe(records)

    await sites.place({ mirrors: ['b'] }, [18])
    expect((await sites.log('b', 18)).endIndex, 'the mirror').toBe(7)
    await sites.thaw('s')
    await sites.seconds(1)
    for (const uid of uids) expect((await sites.log('s', uid)).endIndex).toBe(7)
  })

  test('resumes where it was interrupted, at more than 20 MB/s with a round trip of 80 ms', async () => {
    const sites = await StreamSites.open()
    await sites.publish(large(8))
    await sites.stop('s')
    await sites.publish(large(80))

    sites.delayMs = 40
    sites.sentRecords = 0
    await sites.start('s')
    let elapsedMs = 0
    for (; (await sites.log('s')).syncedIndex < 88 && elapsedMs < 5_000; elapsedMs += 40) {
      sites.time.advance(40)
      await sites.settle()
    }
    expect((20 * MIB) / (elapsedMs / 1_000)).toBeGreaterThan(20e6)
    const { store } = sites.nodes.get('a').storage
    store.dropCaches()
    expect(store.memoryBytes, 'the read buffers are freed').toBe(0)
  })

  test('receives its backlog at the sync rate, while other streams are not delayed (STANDBY-STREAM-8)', async () => {
    const sites = await StreamSites.open('a')
    const uids = [11, 12, 13, 14, 15]
    await sites.place({}, uids)
    for (const uid of uids) await sites.publish(large(40, 10_000), uid)
    await sites.stop('a')
    sites.syncBytesPerSecond = 200_000
    await sites.start('a')
    await sites.start('s')
    const { store } = sites.nodes.get('s').storage

    await sites.seconds(3)
    expect(store.diskBytes).toBeLessThan(1_200_000)
    await sites.publish(['new'])
    expect(await sites.texts('s')).toBe('new')
    await sites.seconds(40)
    expect(store.diskBytes).toBeGreaterThan(2_000_000)
  })

  test('receives at most one window during a disk alarm, and the rest afterwards', async () => {
    const sites = await StreamSites.open()
    sites.hasDiskAlarm = true
    await sites.publish(large(16))
    await sites.seconds(2)
    expect((await sites.log('s')).endIndex).toBe(12)

    sites.hasDiskAlarm = false
    await sites.seconds(1)
    expect((await sites.log('s')).endIndex).toBe(16)
  })

  test("applies retention, and starts over behind the leader's", async () => {
    const settings = { type: 'stream', values: {}, stream: { segmentBytes: 1_000, bytesMax: 2_000 } }
    const sites = await StreamSites.open('as', { settings })
    await sites.publish(large(10, 1_000))
    await sites.seconds(2)
    expect(await sites.texts('s')).toBe('8 9')

    const { gaps } = (await sites.mark()).report
    await sites.stop('s')
    await sites.publish(large(6, 1_000))
    await sites.seconds(2)
    await sites.start('s')
    expect(await sites.texts('s')).toBe('4 5')
    expect((await sites.log('s')).endOffset).toBe(16)
    expect((await sites.mark()).report).toMatchObject({ isClean: true, gaps: gaps + 1 })
  })

  test.each([
    ['behind the retention', { segmentBytes: 1_000, bytesMax: 2_000 }, '4 5'],
    ['after deletions may have been compacted', { compactionKey: 'key' }, 'old 0 1 2 3 4 5'],
  ])('starts over %s only when the lag is invalid (STANDBY-STREAM-9)', async (_, stream, copied) => {
    const settings = { type: 'stream', values: {}, stream: { segmentBytes: MIB, ...stream } }
    const sites = await StreamSites.open('as', { settings })
    await sites.publish(['old'])
    await sites.stop('s')
    sites.time.advance(2 * DAY_MS)
    await sites.publish(large(6, 1_000))
    await sites.seconds(2)

    sites.hasQuorum = false
    await sites.start('s')
    await sites.seconds(2)
    expect(await sites.texts('s'), 'while the lag is valid').toBe('old')
    expect((await sites.mark()).report).toMatchObject({ isClean: false })

    sites.hasQuorum = true
    await sites.seconds(2)
    expect(sites.lagInvalidations).toBe(1)
    expect(await sites.texts('s')).toBe(copied)
  })

  test('leaves the lag valid when its first copy starts behind the retention', async () => {
    const settings = { type: 'stream', values: {}, stream: { segmentBytes: 1_000, bytesMax: 2_000 } }
    const sites = await StreamSites.open('a', { settings })
    await sites.publish(large(6, 1_000))
    await sites.seconds(2)
    await sites.start('s')
    expect(await sites.texts('s')).toBe('4 5')
    expect(sites.lagInvalidations).toBe(0)
  })

  test('is removed when its vhost is no longer covered, and serves no reader', async () => {
    const sites = await StreamSites.open()
    await sites.publish(['one'])
    const { directory, storage } = sites.nodes.get('s')
    await sites.stop('a')
    expect(directory.get(sites.records.get(UID)).readableReplica()).toBeUndefined()

    await sites.start('a')
    await sites.place({ standby: undefined, mirrorsChangedAt: 2 })
    expect(storage.store.names).toEqual([])
  })
})

describe('a mark', () => {
  test('is clean when the standby has synced what was committed when it was asked (STANDBY-STREAM-4)', async () => {
    const sites = await StreamSites.open()
    sites.freeze('s')
    await sites.publish(['one'])
    const asked = await sites.mark()
    expect(asked.report).toBeUndefined()
    const late = sites.nodes.get('a').directory.standby.reportNow()
    expect(late).toMatchObject({ isClean: false, behindCount: 1 })
    expect(late.pendingBytes).toBeGreaterThan(0)

    await sites.thaw('s')
    expect(asked.report).toMatchObject({ isClean: true, behindCount: 0, pendingBytes: 0 })
  })

  test('waits for the inherited log, which an earlier leader may have confirmed (STANDBY-STREAM-4)', async () => {
    const sites = await StreamSites.open('abs', WITH_MIRROR)
    await sites.stop('s')
    await sites.stop('b')
    await sites.publish(['one'])
    await sites.elect('a')
    await sites.start('s')
    const asked = await sites.mark()
    expect(asked.report).toBeUndefined()

    await sites.start('b')
    expect(asked.report).toMatchObject({ isClean: true })
  })

  test('is not clean without a session, and counts the gaps (STANDBY-STREAM-7)', async () => {
    const sites = await StreamSites.open('abs', WITH_MIRROR)
    const { gaps } = (await sites.mark()).report
    await sites.stop('s')
    expect((await sites.mark()).report).toMatchObject({ isClean: false, behindCount: 1, gaps: gaps + 1 })

    await sites.start('s')
    expect((await sites.mark()).report).toMatchObject({ isClean: true, gaps: gaps + 1 })
    await sites.elect('b', { mirrors: ['a'] })
    expect((await sites.mark()).report).toMatchObject({ isClean: true, gaps: gaps + 2 })
  })

  test('counts no gap for a stream that is declared or deleted, but waits for its messages', async () => {
    const sites = await StreamSites.open()
    const { gaps } = (await sites.mark()).report
    sites.freeze('s')
    await sites.place({}, [8])
    await sites.publish(['one'], 8)
    const asked = await sites.mark()
    expect(asked.report).toBeUndefined()

    const queue = sites.records.get(8)
    sites.records.delete(8)
    sites.nodes.get('a').directory.onEvents([{ kind: 'queueDeleted', queue }])
    expect(asked.report).toMatchObject({ isClean: true, gaps })
  })

  test('waits for the parts that were prepared when it was asked, also inherited ones (STANDBY-STREAM-5)', async () => {
    const sites = await StreamSites.open()
    await sites.track(part('x'))
    await sites.elect('a')
    const asked = await sites.mark()
    await sites.seconds(3)
    expect(asked.report).toBeUndefined()

    sites.aborted.add('x')
    await sites.seconds(2)
    expect(asked.report).toMatchObject({ isClean: true })
    expect([...(await sites.log('s')).tracking.states.keys()]).toEqual([])
  })

  test('releases only what was watched before it (SHOVEL-16)', async () => {
    const sites = await StreamSites.open()
    const before = await sites.mark()
    const isReleased = sites.nodes.get('a').directory.standby.watchRelease()
    const after = await sites.mark(before.round)
    expect(isReleased()).toBe(false)
    await sites.mark(after.round)
    expect(isReleased()).toBe(true)
  })

  test('sends nothing for idle streams', async () => {
    const sites = await StreamSites.open()
    const uids = Array.from({ length: 300 }, (_, n) => 100 + n)
    await sites.place({}, uids)
    await sites.publish(['one'], 100)
    await sites.releaseAll()

    sites.sentRecords = 0
    await sites.releaseAll()
    expect((await sites.mark()).report).toMatchObject({ isClean: true })
    expect(sites.sentRecords).toBe(0)
  })
})
