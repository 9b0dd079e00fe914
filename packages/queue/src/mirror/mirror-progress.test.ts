import { describe, expect, test } from 'vitest'
import { IndexRuns } from './index-runs.ts'
import { MirrorProgress } from './mirror-progress.ts'

function missingOf(progress: MirrorProgress): number[] {
  const all: number[] = []
  for (let index = progress.nextMissing(); index !== undefined; index = progress.nextMissing()) all.push(index)
  return all
}

describe('the progress of a mirror', () => {
  test('a mirror no longer counts as lacking a message that the fill has sent', () => {
    const progress = new MirrorProgress()
    const reports = () => [2, 3, 7].map((index) => progress.reportOn(index)).join(' ')
    progress.opened(10)
    progress.compared(IndexRuns.of([2, 3, 7]))
    progress.nextMissing()
    progress.nextMissing()
    progress.undoNextMissing()
    expect(reports()).toBe('untold lacks lacks')
    missingOf(progress)
    progress.allSent()
    expect(reports()).toBe('untold untold untold')
    progress.confirmedFill(0)
    expect(reports()).toBe('has has has')
  })

  test('what is streamed counts only once everything older has been filled in', () => {
    const progress = new MirrorProgress()
    progress.opened(10)
    progress.compared(IndexRuns.of([2, 3, 7]))
    progress.acknowledge(12)
    expect(missingOf(progress)).toEqual([2, 3, 7])
    expect(progress.acknowledged).toBe(0)
    progress.allSent()
    expect(progress.isInSync).toBe(false)
    progress.acknowledge(13)
    progress.confirmedFill(0)
    expect(progress.acknowledged).toBe(13)
    expect(progress.isInSync).toBe(true)
    progress.acknowledge(15)
    expect(progress.acknowledged).toBe(15)
  })

  test('tells how much it has been sent while it is filled', () => {
    const progress = new MirrorProgress()
    progress.opened(10)
    progress.compared(IndexRuns.of([2, 3, 7]), false)
    expect(progress.syncedCount).toBe(undefined)
    progress.setFilling(true)
    expect(progress.syncedCount).toBe(0)
    progress.nextMissing()
    expect(progress.syncedCount).toBe(1)
    missingOf(progress)
    progress.allSent()
    expect(progress.syncedCount).toBe(3)
    progress.confirmedFill(0)
    expect(progress.syncedCount).toBe(undefined)
    progress.opened(11)
    progress.compared(IndexRuns.of([]))
    expect(progress.syncedCount).toBe(undefined)
  })

  test('what the operator wants holds until it is in sync', () => {
    const progress = new MirrorProgress()
    progress.opened(10)
    progress.compared(IndexRuns.of([2]), false)
    progress.setFilling(false)
    progress.closed()
    progress.opened(10)
    expect(progress.isWanted).toBe(false)
    progress.compared(IndexRuns.of([]))
    progress.allSent()
    progress.confirmedFill(0)
    expect(progress.isWanted).toBe(undefined)
  })

  test('a break takes nothing back, and nothing new counts before the next fill (PROGRESS-1)', () => {
    const progress = new MirrorProgress()
    progress.opened(5)
    progress.compared(IndexRuns.of([]))
    progress.allSent()
    progress.confirmedFill(0)
    expect(progress.acknowledged).toBe(5)
    progress.closed()
    progress.confirmedFill(0)
    progress.opened(9)
    progress.acknowledge(10)
    expect(progress.acknowledged).toBe(5)
    progress.compared(IndexRuns.of([6, 7, 8, 9]))
    progress.confirmedFill(0) // Of an older fill: nothing was asked yet.
    expect(progress.acknowledged).toBe(5)
  })

  test('a mirror that is not filled is in sync once what it lacks is gone', () => {
    const progress = new MirrorProgress()
    progress.opened(9)
    progress.compared(IndexRuns.of([2, 3, 7]), false)
    expect(progress.nextMissing()).toBeUndefined()
    expect(progress.drain((index) => index >= 3)).toBe(false)
    expect(progress.drain((index) => index >= 7)).toBe(false)
    expect(progress.drain(() => false)).toBe(true)
    expect(progress.nextMissing()).toBeUndefined()
    progress.allSent()
    progress.confirmedFill(0)
    expect(progress.isInSync).toBe(true)
  })

  test('one that drains may be filled after all, from where it stands', () => {
    const progress = new MirrorProgress()
    progress.opened(9)
    progress.compared(IndexRuns.of([2, 3, 7]), false)
    progress.drain((index) => index >= 3)
    expect(progress.setFilling(true)).toBe(true)
    expect(missingOf(progress)).toEqual([3, 7])
    progress.allSent()
    expect(progress.setFilling(false)).toBe(false)
  })

  test('has been sent what came after the stream began, and once it is in sync whatever lives', () => {
    const progress = new MirrorProgress()
    progress.opened(9)
    expect([progress.hasBeenSent(9), progress.hasBeenSent(10)]).toEqual([false, true])
    progress.compared(IndexRuns.of([2]))
    progress.allSent()
    expect(progress.hasBeenSent(2)).toBe(false)
    progress.confirmedFill(0)
    expect(progress.hasBeenSent(2)).toBe(true)
    progress.closed()
    expect(progress.hasBeenSent(10)).toBe(false)
  })

  test('after a slice nothing more is sent before its word that it has it', () => {
    const progress = new MirrorProgress()
    progress.opened(9)
    progress.compared(IndexRuns.of([2, 3]))
    expect(progress.nextMissing()).toBe(2)
    progress.sliceSent(0)
    expect(progress.mayFill).toBe(false)
    progress.confirmedFill(0)
    expect(progress.mayFill).toBe(true)
    expect(progress.isInSync).toBe(false)
    expect(missingOf(progress)).toEqual([3])
    progress.sliceSent(0)
    progress.opened(9)
    progress.compared(IndexRuns.of([3]))
    expect(progress.mayFill).toBe(true)
  })

  test('a rate limit pauses the fill after a slice, until the next comparison', () => {
    const progress = new MirrorProgress()
    progress.opened(9)
    progress.compared(IndexRuns.of([2, 3]))
    progress.nextMissing()
    progress.sliceSent(1000, 20)
    expect(progress.confirmedFill(1005)).toBe(15)
    expect(progress.mayFill).toBe(false)
    progress.resumeFill()
    expect(progress.mayFill).toBe(true)
    progress.sliceSent(1010, 40)
    expect(progress.confirmedFill(1020)).toBe(30)
    progress.opened(9)
    progress.compared(IndexRuns.of([3]))
    expect(progress.mayFill).toBe(true)
  })

  test('is overdue when it does not move although it should', () => {
    const progress = new MirrorProgress()
    progress.opened(0)
    progress.compared(IndexRuns.of([]))
    progress.allSent()
    progress.confirmedFill(0)
    expect(progress.isOverdue(0, 0, 3000)).toBe(false)
    expect(progress.isOverdue(4, 1000, 3000)).toBe(false)
    progress.acknowledge(2)
    expect(progress.isOverdue(4, 3900, 3000)).toBe(false)
    expect(progress.isOverdue(4, 6800, 3000)).toBe(false)
    expect(progress.isOverdue(4, 6900, 3000)).toBe(true)
  })
})

describe('the sessions of a mirror', () => {
  function compare(missing: number[], progress = new MirrorProgress()): MirrorProgress {
    progress.opened(10)
    progress.compared(IndexRuns.of(missing))
    return progress
  }

  function finish(progress: MirrorProgress): MirrorProgress {
    progress.allSent()
    progress.confirmedFill(0)
    return progress
  }

  test('a sync request carries over unless the node has restarted', () => {
    const before = new MirrorProgress(3)
    before.setFilling(true)

    expect(new MirrorProgress(3, before).isWanted).toBe(true)
    expect(new MirrorProgress(4, before).isWanted).toBeUndefined()
  })

  test('a new session starts its fill and its acknowledgements from the beginning', () => {
    const progress = compare([1, 3, 4])
    progress.nextMissing()
    progress.nextMissing()
    progress.acknowledge(15)

    compare([1, 3, 4], progress)

    expect(missingOf(progress)).toEqual([1, 3, 4])
    expect(progress.syncedCount).toBe(3)
    expect(finish(progress).acknowledged).toBe(10)
  })

  test.each(['opened', 'closed'])('the mirror is known to lack its missing messages until a session is %s', (event) => {
    const progress = compare([2, 11])
    expect([2, 3, 11].filter((index) => progress.reportOn(index) === 'lacks')).toEqual([2])

    progress[event](10)

    expect(progress.reportOn(2)).toBe('untold')
  })

  test('a message that could not be sent is not counted as synchronised', () => {
    const progress = compare([2])
    progress.nextMissing()

    progress.undoNextMissing()

    expect(progress.syncedCount).toBe(0)
  })

  test('a fill after a partial drain starts at the first message that is still stored', () => {
    const progress = compare([2, 3, 4])
    progress.setFilling(false)
    progress.drain((index) => index >= 3)

    progress.setFilling(true)

    expect(missingOf(progress)).toEqual([3, 4])
  })

  test('a cancelled fill neither pauses nor completes (PROGRESS-2)', () => {
    const progress = compare([2])
    progress.sliceSent(0, 20)

    progress.setFilling(false)

    expect(progress.confirmedFill(5)).toBe(0)
    expect(finish(progress).isInSync).toBe(false)
  })

  test('a confirmation without a slice causes no pause', () => {
    expect(compare([2]).confirmedFill(5)).toBe(0)
  })

  test('a repeated acknowledgement does not postpone the timeout', () => {
    const progress = finish(compare([]))
    progress.isOverdue(11, 0, 100)

    progress.acknowledge(10)

    expect(progress.isOverdue(11, 100, 100)).toBe(true)
  })

  test('the timeout starts again after the mirror has been back in sync', () => {
    const progress = finish(compare([]))
    progress.closed()
    progress.isOverdue(10, 0, 100)

    finish(compare([], progress)).isOverdue(10, 50, 100)

    expect(progress.isOverdue(11, 100, 100)).toBe(false)
  })
})
