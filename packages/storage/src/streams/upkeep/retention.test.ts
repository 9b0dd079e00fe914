import { DiskFullError } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { reopenAsCore } from '../../../test-support/streams/test-core.ts'
import { append, commit, keyOf, settled } from '../../../test-support/streams/test-store.ts'
import { CHANGES, ONE_SEGMENT, TestStream } from '../../../test-support/streams/test-stream.ts'
import { Retention } from './retention.ts'

describe('the size limit', () => {
  test.each([
    [1235, 0],
    [725, 0],
    [724, 5],
    [213, 5],
    [212, 10],
    [1, 10],
  ])(
    'of %i bytes makes a log of 1,236 bytes start at offset %i after its first commit',
    async (maxBytes, firstOffset) => {
      const { log } = await TestStream.of(12, { maxBytes })
      await commit(log)
      expect(log.firstOffset).toBe(firstOffset)
    },
  )

  test.each([212, 512, 5_000])('is kept, and exceeded by less than a segment of %i bytes', async (segmentBytes) => {
    const stream = await TestStream.of(10, { segmentBytes, maxBytes: 1_000 })
    for (let added = 0; added < 70; added += 1) {
      await stream.add(1)
      await commit(stream.log)
      await stream.maintain()
      expect(stream.log.diskBytes).toBeGreaterThanOrEqual(1_000)
      expect(stream.log.diskBytes).toBeLessThan(1_000 + segmentBytes + 100)
    }
    expect(stream.log.firstOffset).toBeGreaterThan(0)
  })

  test('does not count uncommitted chunks, which a new leader can truncate', async () => {
    const stream = await TestStream.of(12, { maxBytes: 700 })
    stream.log.commit(6)
    await stream.maintain()
    await stream.log.truncate(6)
    await stream.maintain()
    expect(stream.log.firstOffset).toBe(0)
  })

  test('applies although the commit index of a busy stream stays behind its end', async () => {
    const stream = await TestStream.of(12, { maxBytes: 700 })
    stream.log.commit(11)
    await stream.maintain()
    await stream.add(1)
    stream.log.commit(12)
    await stream.maintain()
    expect(stream.log.firstOffset).toBe(5)
  })

  test('removes the segment before its other files, and closes it', async () => {
    const stream = await TestStream.of(12, { maxBytes: 1 })
    await commit(stream.log)
    expect(stream.disk.takeCalls(CHANGES).slice(4, 9)).toEqual([
      'remove 5.segment',
      'sync directory',
      'remove 5.index',
      'remove 5.state',
      'sync directory',
    ])
    expect([stream.files(), stream.disk.openFiles]).toEqual([['10.index', '10.segment', '10.state'], 1])
  })

  test('first rebuilds a lost state file, which becomes the only record of the stored offsets', async () => {
    const stream = await TestStream.of(0, { maxBytes: 1 })
    stream.append('0', [{ kind: 'offset', name: 'reader', value: 7n }])
    await stream.add(6)
    stream.setFile('5.state', undefined)
    await commit(stream.log)
    await stream.restart()
    expect([stream.log.firstIndex, stream.log.tracking.offsets.get('reader')]).toEqual([5, 7n])
  })

  test('still applies if no state is left to rebuild a lost one from', async () => {
    const stream = await TestStream.of(12, { maxBytes: 700 })
    await commit(stream.log)
    for (const name of ['5.state', '10.state']) stream.setFile(name, undefined)
    stream.log.configure({ ...stream.settings, maxBytes: 1 })
    await settled()
    expect([stream.log.firstIndex, stream.site.failures]).toEqual([10, []])
  })

  test('may remove a segment that a compaction is reading, which is not reported as damage', async () => {
    const stream = await TestStream.of(7, { compaction: { keyOf } }, { threads: 8 })
    await commit(stream.log)
    const proceed = stream.disk.delayOnce(/^read 0.segment/)
    const compacted = stream.log.compact()
    await settled()
    stream.log.configure({ ...stream.settings, maxBytes: 200 })
    await settled()
    stream.disk.takeCalls()
    proceed()
    await compacted
    expect([stream.log.damaged, stream.disk.takeCalls(/ 0.segment/), await stream.read()]).toEqual([
      [],
      ['close 0.segment'],
      '5 6',
    ])
  })

  test('is tried again in the next round if the disk is too full to rebuild a state file', async () => {
    const stream = await TestStream.of(7, { maxBytes: 1 })
    stream.setFile('5.state', undefined)
    stream.disk.failOnce(/^replace 5.state/, new DiskFullError('full'))
    await commit(stream.log)
    expect(stream.log.firstIndex).toBe(0)
    await stream.maintain()
    expect(stream.log.firstIndex).toBe(5)
  })

  test('forgets the damage of a removed segment', async () => {
    const stream = await TestStream.of(4, { maxBytes: 1 })
    await stream.maintain()
    stream.damage(1)
    await stream.restart()
    await stream.add(2)
    await commit(stream.log)
    expect(stream.log).toMatchObject({ firstIndex: 5, damaged: [], isStateIncomplete: false })
  })

  test('removes nothing if it is raised while the removal waits for a write', async () => {
    const stream = await TestStream.of(7, { maxBytes: 1 })
    const proceed = stream.disk.delayOnce(/^write/)
    await stream.add(1)
    await commit(stream.log)
    stream.log.configure({ segmentBytes: 512 })
    proceed()
    await settled()
    expect([stream.log.firstIndex, stream.site.failures]).toEqual([0, []])
  })
})

test('a segment without messages is removed only when it is committed', async () => {
  const stream = await TestStream.of(0, { segmentBytes: 1 })
  append(stream.log, [], [{ kind: 'offset', name: 'reader', value: 7n }])
  await stream.flush()
  await stream.add(1)
  await stream.maintain()
  expect(stream.log.firstIndex).toBe(0)
  await commit(stream.log)
  expect(stream.log.firstIndex).toBe(1)
})

describe('the age limit', () => {
  /** The four messages are 3, 2, 1 and 0 seconds old, and are committed. */
  async function aging(maxAgeMs: number) {
    const stream = await TestStream.of(4, { maxAgeMs })
    await commit(stream.log)
    /** Returns the first offset after a wait, and whether that took a read. */
    const after = async (ms: number) => {
      stream.disk.takeCalls()
      stream.site.nowMs += ms
      await stream.maintain()
      return [stream.log.firstOffset, stream.disk.takeCalls(/^read/).length > 0]
    }
    return { stream, after }
  }

  test('removes a message once it is older than the limit, and reads nothing before that', async () => {
    const { after } = await aging(10_000)
    expect([await after(7_000), await after(1), await after(999), await after(1_000), await after(1)]).toEqual([
      [0, false],
      [1, true],
      [1, false],
      [2, true],
      [2, false],
    ])
  })

  test('is checked again after 1 % of the age at the earliest', async () => {
    const { after } = await aging(200_000)
    expect([await after(197_001), await after(2_000), await after(1)]).toEqual([
      [1, true],
      [1, false],
      [3, true],
    ])
  })

  test('applies at once when it is lowered', async () => {
    const { stream, after } = await aging(200_000)
    await after(197_001)
    stream.log.configure({ ...stream.settings, maxAgeMs: 198_500 })
    await settled()
    expect(stream.log.firstOffset).toBe(2)
  })

  test('reads nothing before the first commit', async () => {
    const stream = await TestStream.of(4, { maxAgeMs: 1 })
    await stream.maintain()
    expect(stream.disk.takeCalls(/^read/)).toEqual([])
  })

  test('is checked once at a time, however slow the disk is', async () => {
    const { stream } = await aging(10_000)
    const proceed = stream.disk.delayOnce(/^read/)
    stream.site.nowMs += 7_001
    stream.disk.takeCalls()
    await stream.maintain(3)
    proceed()
    await settled()
    expect([stream.log.firstOffset, stream.disk.takeCalls(/^read/).length]).toEqual([1, 1])
  })

  test('removes the expired messages again after a truncation of committed ones', async () => {
    const stream = await TestStream.of(4, { maxAgeMs: 10_000 })
    stream.site.nowMs += 7_001
    await commit(stream.log)
    await stream.log.truncate(3)
    await stream.maintain()
    expect(await stream.read()).toBe('1 2')
  })
})

describe('a head truncation', () => {
  const truncateHead = (log, offset) => append(log, [], [{ kind: 'head', name: '', value: BigInt(offset) }])

  test('closes an idle segment, so that its file can be removed', async () => {
    const stream = await TestStream.of(3, ONE_SEGMENT)
    await commit(stream.log)
    truncateHead(stream.log, 3)
    await stream.flush()
    await stream.maintain()
    await commit(stream.log)
    expect([stream.files(/segment/), stream.log.diskBytes]).toEqual([['4.segment'], 12])
  })

  test('applies one after the other, each at its commit', async () => {
    const { log } = await TestStream.of(4, ONE_SEGMENT)
    for (const offset of [1, 3]) truncateHead(log, offset)
    const firstOffsets = [4, 5, 5, 6].map((index) => {
      log.commit(index)
      return log.firstOffset
    })
    expect(firstOffsets).toEqual([0, 1, 1, 3])
  })

  test('replaces the earlier ones in the stored state', async () => {
    const stateBytes = []
    for (const offsets of [[3], [1, 2, 3]]) {
      const stream = await TestStream.of(4, ONE_SEGMENT)
      for (const offset of offsets) truncateHead(stream.log, offset)
      await commit(stream.log)
      stateBytes.push(stream.bytesOf(stream.files(/state/).at(-1)).length)
    }
    expect(stateBytes[1]).toBe(stateBytes[0])
  })

  test.each([
    [6, { commitIndex: 5, firstOffset: 2 }],
    [5, { commitIndex: 5, firstOffset: 2 }],
    [3, { commitIndex: 3, firstOffset: 0 }],
  ])('and its commit index are taken back only by a truncation below them: at %i', async (index, expected) => {
    const stream = await TestStream.of(4, ONE_SEGMENT)
    const { log } = stream
    truncateHead(log, 2)
    await stream.add(2)
    log.commit(5)
    await settled()
    await log.truncate(index)
    expect(log).toMatchObject(expected)
    truncateHead(log, 3)
    log.commit(log.endIndex)
    expect(log.firstOffset).toBe(3)
  })
})

test('an age check that a truncation overtakes does not remove the new messages', async () => {
  const stream = await TestStream.of(9, { maxAgeMs: 1500 }, { threads: 8 })
  const proceed = stream.disk.delayOnce(/^read 5/)
  await commit(stream.log)
  await stream.log.truncate(5)
  for (const message of ['a', 'b', 'c', 'd']) stream.append(message)
  await stream.flush()

  proceed()
  await settled()

  expect(await stream.read(5)).toBe('a b c d')
})

test('an age check that ends during a truncation removes no unexpired message', async () => {
  const stream = await TestStream.of(9, { maxAgeMs: 60_000 })
  const core = await reopenAsCore(stream)
  core.cuts = 1 // One truncation is in progress.

  await new Retention(core).run()

  expect(core.firstOffset).toBe(0)
})

test('retention has nothing more to do once all messages have expired', async () => {
  const stream = await TestStream.of(3, { maxAgeMs: 1000 })
  const retention = new Retention(await reopenAsCore(stream))
  stream.site.nowMs += 10_000
  await retention.run()

  stream.site.nowMs += 10_000

  expect(retention.isDue).toBe(false)
})
