import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { A, C, recordWith } from '../../../test-support/queue-fakes.ts'
import { RecordedLane } from '../../../test-support/wire-records.ts'
import { Turn } from '../../turn.ts'
import { KIND_MIRROR_OPEN } from '../records/wire/mirror-codec.ts'
import { NO_ROUND } from '../records/wire/standby-codec.ts'
import { QueueStandby } from './queue-standby.ts'

const QUEUE = recordWith({ standby: C })

/** `A` leads an idle queue, and `C` is its standby member. */
function start(nodeId) {
  const time = new ManualTime({ soonIsTimer: true })
  const lane = new RecordedLane()
  const metadata = {
    appliedIndex: 10,
    sites: {},
    member: (id) => ({ isStandby: id === C }),
    standbyMembers: () => [{ id: C }],
    queues: () => [QUEUE],
    queueByUid: () => QUEUE,
  }
  const standby = new QueueStandby({
    nodeId,
    metadata: { current: metadata, isStored: () => true },
    leadership: { covers: () => nodeId === A },
    messageLog: { appendedSequence: 0, durableSequence: 0 },
    turn: new Turn(time),
    clock: time,
    timers: time,
    openLane: () => lane,
    roles: () => ({ isIdle: () => true }),
  })
  standby.reconcile()
  return { standby, metadata, lane, time }
}

test('a primary node compares an idle queue without opening it, once its lane is writable', () => {
  const { standby, lane, time } = start(A)
  lane.isCongested = true
  time.advance(0)
  expect(lane.sent()).toEqual([])

  lane.isCongested = false
  standby.writable(C)
  time.advance(0)
  expect(lane.sent()[0].kind).toBe(KIND_MIRROR_OPEN)
})

test('a standby member handles the sessions of primary nodes from its start', () => {
  expect(start(C).standby.handlesSessionsOf(A)).toBe(true)
})

test.each([
  [false, 1],
  [true, 0],
])('a snapshot answers a waiting mark, unless the member has stopped: %s', (isStopped, count) => {
  const { standby, metadata, lane, time } = start(C)
  standby.replicas.marked(A, { ...NO_ROUND, id: 1, appliedIndex: 11, wallMs: time.wallMs() })
  if (isStopped) standby.stop()
  metadata.appliedIndex = 11
  standby.reconcile()

  expect(lane.sent()).toHaveLength(count)
})
