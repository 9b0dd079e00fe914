import { Turn } from '@warren/broker'
import { ManualTime } from '@warren/fakes'
import { COMMIT_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { FakeNotes } from '../../../broker/test-support/queue-fakes.ts'
import { NodeSnapshot } from './node-snapshot.ts'

/** A running queue in epoch 3, which has had the indexes up to 10. */
function queueOf(uid: number, readyCount = 1, name = 'q') {
  return {
    uid,
    epoch: 3,
    isClosed: false,
    record: { uid, name, epoch: 3, state: 'running' },
    notes: new FakeNotes(),
    lastIndex: 10,
    get handle() {
      return { awake: () => this }
    },
    storedBytes: 0,
    pump: {},
    admission: { isReady: true, standingIds: () => [] },
    machine: {
      readyCount,
      unackedCount: 0,
      delayed: { size: 0 },
      endings: { table: { size: 0, sortedIndexes: () => [] }, forEachWaiting: () => {} },
    },
  }
}

function setUp(...queues: ReturnType<typeof queueOf>[]) {
  const retained = new Set<number>()
  const otherListener = () => {}
  const directory = {
    departureListeners: [] as ((...departure: unknown[]) => void)[],
    isBlank: () => false,
    turn: new Turn(new ManualTime()),
    localQueue: (uid: number) => queues.find((queue) => queue.uid === uid),
    messageLog: {
      retain: (position: number) => retained.add(position),
      release: (position: number) => retained.delete(position),
      isInMemory: () => false,
    },
  }
  const snapshot = new NodeSnapshot(directory, new ManualTime())
  directory.departureListeners.push(otherListener)
  /** The message's position is 100 times the uid, plus its index. */
  const acknowledge = (queue: ReturnType<typeof queueOf>, index: number): void => {
    for (const listener of directory.departureListeners) listener(queue, index, 100 * queue.uid + index, 'acknowledged')
  }
  return { snapshot, directory, otherListener, acknowledge, retained: () => [...retained] }
}

test.each([
  ['its record has another epoch', { epoch: 4 }, {}],
  ['it is down', { state: 'down' }, {}],
  ['this node does not have it', {}, { uid: 2 }],
  ['this node has it in another epoch', {}, { epoch: 2 }],
  ['it is closed', {}, { isClosed: true }],
])('a queue is not sealed if %s', (_, record, local) => {
  const queue = queueOf(1)
  const { snapshot } = setUp({ ...queue, ...local })
  expect(snapshot.seal({ ...queue.record, ...record }, 3)).toBeUndefined()
})

test('an idle queue is sealed as empty, although it is not loaded', () => {
  const { snapshot, directory } = setUp()
  directory.isBlank = () => true
  expect(snapshot.seal(queueOf(1).record, 3)).toEqual({
    messages: 0,
    ready: 0,
    readyBytes: 0,
    isEmpty: true,
    received: {},
  })
})

test.each([
  [COMMIT_QUEUE, false, undefined],
  [COMMIT_QUEUE, true, 1],
  ['q', false, 1],
])('only the commit queue must be ready to be sealed: %s, ready %s', (name, isReady, messages) => {
  const queue = queueOf(1, 1, name)
  queue.admission.isReady = isReady
  expect(setUp(queue).snapshot.seal(queue.record, 3)?.messages).toBe(messages)
})

test('after the sealing, only queues with content retain their messages (SNAPSHOT-1, SNAPSHOT-2)', () => {
  const [full, empty, unselected] = [queueOf(1), queueOf(2, 0), queueOf(3)]
  const { snapshot, acknowledge, retained } = setUp(full, empty, unselected)
  for (const queue of [full, unselected]) acknowledge(queue, 1)
  expect([full, empty].map(({ record }) => snapshot.seal(record, 3).messages)).toEqual([2, 0])
  expect(retained()).toEqual([101, 301])
  snapshot.endSealing()
  for (const queue of [full, unselected]) acknowledge(queue, 2)
  expect(retained()).toEqual([101, 102])
  expect([1, 2, 3].map((uid) => snapshot.queue(uid) !== undefined)).toEqual([true, false, false])
})

test('closing releases all messages and removes only its own listener, however often it is called', () => {
  const queue = queueOf(1)
  const { snapshot, directory, otherListener, acknowledge, retained } = setUp(queue)
  snapshot.seal(queue.record, 3)
  acknowledge(queue, 1)
  snapshot.close()
  snapshot.close()
  expect([retained(), snapshot.queue(1), directory.departureListeners]).toEqual([[], undefined, [otherListener]])
})

test('a queue that has become idle since the opening still has its acknowledged messages (SNAPSHOT-1)', () => {
  const queue = queueOf(1, 0)
  const { snapshot, directory, acknowledge } = setUp(queue)

  acknowledge(queue, 1)
  directory.isBlank = () => true

  expect(snapshot.seal(queue.record, 3).messages).toBe(1)
})
