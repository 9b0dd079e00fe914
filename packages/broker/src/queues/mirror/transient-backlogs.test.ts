import { ManualTime } from '@warren/fakes'
import { IndexRuns } from '@warren/queue'
import { expect, test, vi } from 'vitest'
import { Turn } from '../../turn.ts'
import { TransientBacklogs } from './transient-backlogs.ts'

/** Converts a queue whose message 2 is persistent, and whose message 7 is damaged. */
function converting(isAlwaysDurable = false) {
  const time = new ManualTime({ soonIsTimer: true })
  const turn = new Turn(time)
  const logged = []
  const messageLog = {
    damage: new Set([7]),
    unsyncedBytes: 0,
    isInMemory: () => true,
    addTarget: (position) => logged.push(position) > 0,
  }
  const queue = {
    isAlwaysDurable,
    storedRuns: () => IndexRuns.of([1, 2, 3, 7, 8]),
    transientPositionOf: (index) => (index === 2 ? undefined : index),
  }
  const queues = new Map([[1, queue]])
  const backlogs = new TransientBacklogs({ messageLog, turn, timers: time, backlogOf: (uid) => queues.get(uid) })
  backlogs.converting(1)
  return { backlogs, time, turn, messageLog, queues, logged }
}

test('the intact transient messages are written to the log in slices (BACKLOG-1)', () => {
  const { time, turn, logged } = converting()
  const write = vi.fn()
  turn.setLogStart(write)
  turn.sliceMessages = 1
  time.advance(0, () => logged.length > 0)
  expect(logged).toEqual([1])

  time.advance(0)
  expect(logged).toEqual([1, 3, 8])
  expect(write).toHaveBeenCalled()
})

test.each([
  ['is far behind', { unsyncedBytes: 2 ** 30 }],
  ['refuses a message', { addTarget: () => false }],
])('the work pauses while the log %s', (_, state) => {
  const { time, messageLog, logged } = converting()
  const before = { ...messageLog }
  Object.assign(messageLog, state)
  time.advance(50)
  expect(logged).toEqual([])

  Object.assign(messageLog, before)
  time.advance(50)
  expect(logged).toEqual([1, 3, 8])
})

test.each([
  ['the queue was a quorum queue before', true, () => {}],
  ['the queue is gone', false, ({ queues }) => queues.clear()],
  ['the application stops', false, ({ backlogs }) => backlogs.stop()],
])('nothing is written if %s', (_, isAlwaysDurable, change) => {
  const conversion = converting(isAlwaysDurable)
  change(conversion)
  conversion.time.advance(50)

  expect(conversion.logged).toEqual([])
})
