import { expect, test, vi } from 'vitest'
import { PreparedParts } from './prepared-parts.ts'
import { StandbyMarks } from './standby-marks.ts'

/** This node leads one stream, which ends at index 5 and has a session with its standby replica. */
function setUp(facts = {}) {
  const marks = new StandbyMarks()
  const stream = {
    uid: 7,
    to: 's',
    preparedParts: new PreparedParts([]),
    pendingBytes: 100,
    isSettled: false,
    syncedIndex: 0,
    hasStored: (index) => stream.syncedIndex >= index,
    mark: () => 5,
    releaseMarks: vi.fn(),
    ...facts,
  }
  marks.setLed(7, ['s'], 'declared')
  marks.connected(stream)
  const reports = []
  const mark = (round: number, releasedRound = 0) =>
    marks.mark({ round, releasedRound }, (report) => reports.push(report))
  return { marks, stream, reports, mark }
}

test('a mark is answered once, when the replica has synced its index (STANDBY-STREAM-4)', () => {
  const { marks, stream, reports, mark } = setUp({ syncedIndex: 4 })
  mark(1)
  marks.advanced(stream)
  expect(reports).toEqual([])

  stream.syncedIndex = 5
  marks.advanced(stream)
  marks.disconnected(stream)
  expect(reports).toMatchObject([{ isClean: true }])
})

test('a mark of a synced stream is answered when its prepared part ends (STANDBY-STREAM-5)', () => {
  const { stream, reports, mark } = setUp({ syncedIndex: 5, preparedParts: new PreparedParts(['amq.commit.x']) })
  mark(1)
  expect(reports).toEqual([])

  stream.preparedParts.committed([{ kind: 'state', name: 'amq.commit.x', value: undefined }])
  expect(reports).toMatchObject([{ isClean: true }])
})

test.each(['disconnected', 'closed'])('a %s feed fails the open mark, and is one gap (STANDBY-STREAM-7)', (event) => {
  const { marks, stream, reports, mark } = setUp()
  mark(1)
  marks[event](stream)
  marks[event](stream)

  expect(reports).toMatchObject([{ isClean: false }])
  expect(marks.reportNow()).toMatchObject({ gaps: 1, pendingBytes: event === 'closed' ? 0 : 100 })
})

test('a stream that this node takes over is behind until it has a session or is deleted', () => {
  const { marks } = setUp()
  marks.setLed(8, ['s'], 'changed')
  marks.setLed(8, ['s'], 'changed')
  expect(marks.reportNow()).toMatchObject({ gaps: 1, behindCount: 1 })

  marks.setLed(8, [], 'deleted')
  expect(marks.reportNow()).toMatchObject({ gaps: 1, behindCount: 0 })
})

test('a stream is behind until each of its standby replicas has a session (SITE-9)', () => {
  const { marks, stream } = setUp()
  marks.setLed(7, ['s', 't'], 'changed')
  marks.connected(stream)
  expect(marks.reportNow()).toMatchObject({ gaps: 1, behindCount: 1 })

  marks.connected({ ...stream, to: 't' })
  expect(marks.reportNow()).toMatchObject({ gaps: 1, behindCount: 0 })
})

test('later marks do not visit a settled stream', () => {
  const { stream, mark } = setUp({ isSettled: true, syncedIndex: 5 })
  mark(1)
  stream.releaseMarks.mockClear()
  mark(2)
  expect(stream.releaseMarks).not.toHaveBeenCalled()
})

test('a round that releases nothing does not undo an earlier release', () => {
  const { marks, mark } = setUp()
  const isReleased = marks.watchRelease()
  mark(2, 1)
  mark(3)
  expect(isReleased()).toBe(true)
})
