import { ManualTime } from '@warren/fakes'
import { type NodeId, present } from '@warren/kernel'
import { MESSAGE_LOGGED, MESSAGE_REDELIVERED, type Producer } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import { describe, expect, test } from 'vitest'
import { B, contentOf, messageOf } from '../../../test-support/queue-fakes.ts'
import { type ConfirmParts, SinglePublish } from '../../confirm-parts.ts'
import { Turn } from '../../turn.ts'
import { AdmittedTargets, LocalPublisher } from './local-publisher.ts'
import type { AdmittedMessage, LocalQueue } from './local-queue.ts'
import { DuplicatePublish } from './takeover/duplicate-publish.ts'

const [PERSISTENT, TRANSIENT] = [messageOf(), messageOf(contentOf(), false)]
const UNSYNCED_BYTES_MAX = 100

/** A publisher whose log and queues record their calls in `events`. */
function open() {
  const events: string[] = []
  const log = {
    appendedSequence: 0,
    durableSequence: 0,
    unsyncedBytes: 0,
    recordBuffer: Buffer.alloc(256),
    recordOffset: 0,
    beginMessage: (_isLogged: boolean, targets: number) => events.push(`record for ${targets}`),
    setTarget: (target: number, uid: string) => events.push(`target ${target}: ${uid}`),
    beginBatch: () => events.push('batch'),
    endMessage: () => (log.appendedSequence += 1),
    retain: (_position: number, count: number) => events.push(`retain ${count}`),
  }
  const time = new ManualTime()
  const turn = new Turn(time)
  turn.setLogStart(() => events.push('write log'))
  const metadata = {
    ownDisk: { storeLag: 'none', diskStall: 'none', checkpoints: { next: 1, stored: 0 } },
    isStored: () => true,
  }
  const publisher = new LocalPublisher(log as unknown as MessageLog, turn, time, UNSYNCED_BYTES_MAX, metadata)
  const targets = new AdmittedTargets()

  function queue(uid: string, { isDurable = true, isMirrored = false } = {}) {
    const mirrors = {
      congested: undefined as NodeId | undefined,
      trackers: [] as ConfirmParts[],
      await: (_index: number, tracker: ConfirmParts) => mirrors.trackers.push(tracker),
      append: () => {
        events.push(`${uid}: to mirrors`)
        return mirrors.congested
      },
    }
    const fake = {
      uid,
      record: { syncSet: [B] },
      isDurable,
      isClosed: false,
      lastIndex: 4,
      nextIndex: 5,
      mirrors: isMirrored ? mirrors : undefined,
      admission: { failure: { cause: 'maxLength' }, noteId: () => events.push(`${uid}: id`) },
      enqueue: (_position: number, _message: unknown, flags: number) => events.push(`${uid}: enqueue ${flags}`),
      note: (key: string) => events.push(`${uid}: note ${key}`),
      notes: { scheduleFlush() {}, flush: () => events.push(`${uid}: flush notes`) },
      machine: { returns: { recall() {} } },
      pump: { notes: { safeUpTo: (index: number) => events.push(`${uid}: safe up to ${index}`) } },
    }
    const local = fake as unknown as LocalQueue
    return { fake, local, mirrors, admitted: { queue: local, isOverflow: false, isNacked: false } as AdmittedMessage }
  }

  type Queue = ReturnType<typeof queue>
  function publish(takers: readonly Queue[], duplicates: readonly Queue[] = [], message = PERSISTENT) {
    targets.emptied()
    for (const { local, admitted } of takers) targets.add(local, admitted)
    for (const { local } of duplicates) targets.add(local, 'duplicate')
    const parts = publisher.publishTo(targets, message)
    turn.run()
    return parts
  }
  return { events, log, publisher, queue, publish }
}

test.each([
  [['duplicate'], false],
  [['discarded'], false],
  [['refused'], true],
  [['unsafe'], true],
  [['unsafe', 'duplicate'], true],
] as const)('after the answers %j, whether a publish is refused is %s', (answers, isRefused) => {
  const targets = new AdmittedTargets()
  for (const answer of answers) targets.add(open().queue('q').local, answer)
  expect(targets.failure !== undefined).toBe(isRefused)
})

test('a persistent message has one record, which follows its ids and names the durable queues (DEDUP-1)', () => {
  const { events, queue, publish } = open()
  const parts = publish([queue('p'), queue('t', { isDurable: false }), queue('m', { isMirrored: true })])
  expect(parts.count).toBe(2)
  expect(events).toEqual([
    ...['p: id', 't: id', 'm: id', 'record for 2', 'target 0: p', 'target 1: m', 'retain 2'],
    ...[`p: enqueue ${MESSAGE_LOGGED}`, 't: enqueue 0', `m: enqueue ${MESSAGE_LOGGED}`, 'm: to mirrors', 'write log'],
  ])
})

test('a transient message waits for nothing that earlier publishes waited for', () => {
  const { events, queue, publish } = open()
  publish([queue('m', { isMirrored: true })], [queue('d', { isMirrored: true })])
  events.length = 0
  expect(publish([queue('p')], [], TRANSIENT).count).toBe(0)
  expect(events).toEqual(['p: id', 'record for 0', 'p: enqueue 0'])
})

test('a closed queue sends nothing to its mirrors', () => {
  const { events, queue, publish } = open()
  const closed = queue('m', { isMirrored: true })
  closed.fake.isClosed = true
  publish([closed], [], TRANSIENT)
  expect(events).toEqual(['m: id', 'record for 0', 'm: enqueue 0'])
})

describe('a duplicate', () => {
  test.each([
    ['persistent, in a durable queue', PERSISTENT, true, 1],
    ['transient', TRANSIENT, true, 0],
    ['in a transient queue', PERSISTENT, false, 0],
  ])('waits for the unsynced log only if its original may be there (%s)', (_name, message, isDurable, count) => {
    const { events, log, queue, publish } = open()
    log.appendedSequence = 3
    expect(publish([], [queue('q', { isDurable })], message).count).toBe(count)
    expect(events).toEqual(count === 0 ? [] : ['write log'])
  })

  test('waits for the mirrors with its message, which a next leader may need (FORWARD-7)', () => {
    const { queue, publish } = open()
    const [taker, duplicate] = [queue('t', { isMirrored: true }), queue('d', { isMirrored: true })]
    const tracker = new SinglePublish(() => {})
    publish([taker], [duplicate]).reportTo(tracker, 1)
    publish([taker, duplicate]).reportTo(tracker, 2)
    const repeated = [taker, duplicate].map(({ mirrors }) => mirrors.trackers.map((t) => t instanceof DuplicatePublish))
    expect(repeated).toEqual([
      [false, false],
      [true, false],
    ])
  })

  test('that is resent does not wait for the mirrors of the previous publish', () => {
    const { publisher, queue, publish } = open()
    publish([queue('m', { isMirrored: true })])
    expect(publisher.repeat(queue('q').local, false).count).toBe(0)
  })
})

describe('a numbered publish', () => {
  test.each([
    [PERSISTENT, true, true],
    [TRANSIENT, true, false],
    [PERSISTENT, false, false],
  ])('logs its number only if it logs its message (%#)', (message, isDurable, isLogged) => {
    const { publisher, queue } = open()
    const taken: unknown[] = []
    const producer = { take: (...values: unknown[]) => taken.push(values) } as unknown as Producer
    publisher.produce(queue('q', { isDurable }).admitted, producer, 7, message, false)
    expect(taken).toEqual([[7, isLogged]])
  })

  test('shares a block with its note, also if a sync ends before the turn does', () => {
    const { events, publisher, queue } = open()
    publisher.produce(queue('q').admitted, { take() {} } as unknown as Producer, 7, PERSISTENT, false)
    expect(events[0]).toBe('batch')

    events.length = 0
    for (const sequence of [0, 1]) publisher.durable(sequence)
    expect(events).toEqual(['q: flush notes'])
  })

  test('that the previous leader may have delivered is marked, for the next leader too', () => {
    const { events, publisher, queue } = open()
    publisher.produce(queue('q').admitted, { take() {} } as unknown as Producer, 7, TRANSIENT, true)
    expect(events).toEqual(['q: note returns 5', 'q: id', 'record for 0', `q: enqueue ${MESSAGE_REDELIVERED}`])
  })
})

test.each([
  { isDurable: true, part: 'partDone', isClosed: false, expected: ['q: safe up to 4', 'true'] },
  { isDurable: false, part: 'partDone', isClosed: false, expected: ['true'] },
  { isDurable: true, part: 'partFailed', isClosed: false, expected: ['false'] },
  { isDurable: true, part: 'partDone', isClosed: true, expected: ['false'] },
] as const)('a wait for safety (durable: $isDurable, closed: $isClosed) ends after $part with $expected', (row) => {
  const { events, publisher, queue } = open()
  const { fake, local, mirrors } = queue('q', { isDurable: row.isDurable, isMirrored: true })
  publisher.whenSafe(local, (isSafe) => events.push(String(isSafe)))
  Object.assign(fake, { isClosed: row.isClosed, lastIndex: 9 })
  present(mirrors.trackers[0])[row.part](0, { cause: 'leaderChanged' })
  expect(events).toEqual(row.expected)
})

describe('a publisher', () => {
  test('waits when the unsynced bytes exceed their limit, until they have fallen to half of it', () => {
    const { log, publisher, queue, publish } = open()
    const waits = [100, 101, 51, 50].map((unsyncedBytes) => {
      log.unsyncedBytes = unsyncedBytes
      if (unsyncedBytes >= UNSYNCED_BYTES_MAX) publish([queue('q')])
      else publisher.durable(1)
      return publisher.shutGate !== undefined
    })
    expect(waits).toEqual([false, true, true, false])
  })

  test('waits for a congested mirror of its own queue until the lane is writable', () => {
    const { publisher, queue, publish } = open()
    const slow = queue('m', { isMirrored: true })
    slow.mirrors.congested = B
    const woken: number[] = []
    for (const waiter of [1, 2]) {
      publish([slow])
      publisher.shutGate?.wait({ gateOpened: () => woken.push(waiter) })
    }
    publish([queue('other')])
    expect(publisher.shutGate).toBeUndefined()
    publish([slow])
    publisher.mirrorWritable(B)
    expect([woken, publisher.shutGate]).toEqual([[1, 2], undefined])
  })

  test('that has left is woken by neither the log nor a mirror', () => {
    const { log, publisher, queue, publish } = open()
    const slow = queue('m', { isMirrored: true })
    slow.mirrors.congested = B
    let wakes = 0
    const waiter = { gateOpened: () => (wakes += 1) }
    for (const unsyncedBytes of [0, 101]) {
      log.unsyncedBytes = unsyncedBytes
      publish([slow])
      present(publisher.shutGate).wait(waiter)
    }
    publisher.forget(waiter)
    log.unsyncedBytes = 0
    publisher.durable(2)
    publisher.considerMirrors()
    expect([wakes, publisher.shutGate]).toEqual([0, undefined])
  })
})

test('the backlog of a congested mirror outlasts the periodic opening of its gate while it is awaited (TRANSIT-1)', () => {
  const { publisher, queue, publish } = open()
  const slow = queue('m', { isMirrored: true })
  slow.mirrors.congested = B
  publish([slow])
  const gate = present(publisher.shutGate)

  publisher.considerMirrors()
  expect([gate.isShut, gate.backlogGate?.isShut]).toEqual([false, true])

  slow.fake.record.syncSet = []
  publisher.considerMirrors()
  expect(gate.backlogGate?.isShut).toBe(false)
})
