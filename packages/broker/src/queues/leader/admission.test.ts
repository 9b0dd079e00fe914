import type { PlainTable } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { type ExchangeName, type LogIndex, type MessageRef, RefusalRecorder } from '@warren/kernel'
import { COMMIT_QUEUE, MQTT_RETAINED_QUEUE, type TransactionHeaders, transactionQueueName } from '@warren/model'
import { noCounts } from '@warren/queue'
import { NodeMemory } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { addDemand } from '../../../../transactions/src/commits/commit.ts'
import {
  contentOf,
  messageOf,
  NotedQueue,
  type RecordChanges,
  recordWith,
  withId,
} from '../../../test-support/queue-fakes.ts'
import { SEQUENCE_HEADER } from '../../publishing/sequence-header.ts'
import { FOR_EVER } from '../deduplication/remembered-ids.ts'
import { Admission, type AdmissionDependencies, type AdmittedDemand } from './admission.ts'

const DEDUPLICATING = { deduplication: { idsMax: 100, ttlMs: undefined } }
const EXCHANGES = new Map([['once', { name: 'once', declaredAt: 7, ...DEDUPLICATING }]])
const ONE_MESSAGE = { messagesMax: 1, overflow: 'reject-publish' } as const
const DEAD_LETTERING = { deadLetterExchange: 'dlx' as ExchangeName }
const ONE_THEN_DEAD = { ...ONE_MESSAGE, ...DEAD_LETTERING, overflow: 'reject-publish-dlx' } as const
const OF_EXCHANGE = transactionQueueName('x' as ExchangeName)
const [STAGE, COMMIT, ROLLBACK] = [undefined, 'commit', 'rollback'].map((outcome) => ({ id: 't', outcome })) as [
  TransactionHeaders,
  TransactionHeaders,
  TransactionHeaders,
]

class LimitedQueue extends NotedQueue {
  readonly mirrors = undefined
  readonly machine = {
    counts: noCounts(),
    readyCount: 0,
    readyBytes: 0,
    withheldCount: 0,
    backlogCount: 0,
    backlogBytes: 0,
  }

  deliverNow(): void {}

  enqueue(bodyBytes: number): void {
    this.append()
    this.machine.backlogCount += 1
    this.machine.backlogBytes += bodyBytes
    this.machine.readyCount += 1
    this.machine.readyBytes += bodyBytes
  }
}

function open(changes: RecordChanges = {}, queue = new LimitedQueue(recordWith(changes))) {
  const state = {
    storeLag: 'overdue',
    diskStall: 'none',
    isStored: true,
    ownerAllows: true,
    acceptsAll: true,
    isLoaded: true,
    hookDiscards: false,
    withheld: 0,
  }
  const ownerAsked: unknown[] = []
  const transactions = {
    decision: undefined as TransactionHeaders | undefined,
    indexes: [] as number[],
    admit: () => 'taken',
    acceptsAll: (entries) => state.isLoaded && (entries.length === 0 || state.acceptsAll),
    written: (index: number) => transactions.indexes.push(index),
  }
  const account = new NodeMemory(new ManualTime()).open()
  const takes = (...asked: unknown[]): boolean => ownerAsked.push(asked) > 0 && state.ownerAllows
  const admission = new Admission(queue, {
    account,
    transactionAdmissionOf: () => transactions,
    isStored: () => state.isStored,
    disk: state,
    isDeleted: () => false,
    withholdUntilSafe: () => (state.withheld += 1),
    withholdUntilShared: () => (state.withheld += 1),
    refusals: new RefusalRecorder(),
    lengthLimits: { isOn: true, takes, exceededLimit: () => 'vhost is full' },
    stored: { addOutsideQueues() {} },
    extensionHook: { discards: () => state.hookDiscards },
    deduplicating: { isOn: true, generation: 0, ignoresHeader: () => false, exchangesLeadingTo: () => EXCHANGES },
    time: { nowMs: 0, wallMs: 0 },
    setbacks: { check() {}, all: [] },
    idBudget: { isSpent: () => false },
  } as unknown as AdmissionDependencies)
  admission.update(queue.record)
  admission.recall({ lastIndex: queue.nextIndex - 1, isRestart: true })
  /** Writes the message if it is admitted, and describes the answer. */
  const publish = (message: MessageRef = messageOf()): string => {
    const answer = admission.ask(message, true)
    if (typeof answer === 'string') return answer
    admission.noteId(answer)
    if (answer.isOverflow) return answer.isNacked ? 'dead-lettered and nacked' : 'dead-lettered'
    queue.enqueue(message.bodyBytes)
    return 'taken'
  }
  const change = (settings: NonNullable<RecordChanges['settings']>): void => {
    queue.record = recordWith({ settings }, queue.record)
    admission.update(queue.record)
  }
  return { queue, admission, account, state, transactions, ownerAsked, publish, change }
}

function committed(sequence: number, headers: PlainTable = {}): MessageRef {
  const message = messageOf(contentOf({ ...headers, [SEQUENCE_HEADER]: `5.0 ${sequence} 1` }))
  message.markAsCommitted()
  return message
}

function deadLettered(isPipelined = false): MessageRef {
  const message = messageOf()
  message.markAsDeadLetter()
  if (isPipelined) message.markAsPipelined()
  return message
}

describe('a full queue', () => {
  test.each([
    ['drop-head', {}, 'taken'],
    ['reject-publish', DEAD_LETTERING, 'refused'],
    ['reject-publish-dlx', {}, 'refused'],
    ['reject-publish-dlx', DEAD_LETTERING, 'dead-lettered and nacked'],
  ] as const)('with %s and %j answers: %s', (overflow, deadLettering, answer) => {
    const { publish } = open({ settings: { messagesMax: 1, overflow, ...deadLettering } })
    expect([publish(), publish()]).toEqual(['taken', answer])
  })

  test('that dead-letters its overflow nacks neither a dead-lettered nor a committed message, which would be retried', () => {
    const { publish } = open({ settings: ONE_THEN_DEAD })
    expect([messageOf(), deadLettered(), committed(1)].map(publish)).toEqual([
      'taken',
      'dead-lettered',
      'dead-lettered',
    ])
  })

  test.each([
    ['refuses', ONE_MESSAGE],
    ['dead-letters', ONE_THEN_DEAD],
  ])('does not remember the id of a message that it %s', (_name, settings) => {
    const { publish, admission } = open({ settings: { ...settings, ...DEDUPLICATING } })
    for (const id of ['a', 'b']) publish(withId(id))
    expect(Array.from(admission.standingIds(), ({ id }) => id)).toEqual(['"a'])
  })

  test('counts the committed messages that consumers wait for as delivered, for further committed messages only', () => {
    const { publish, queue } = open({ settings: { ...ONE_MESSAGE, ...DEDUPLICATING } })
    expect([committed(1), committed(2)].map(publish)).toEqual(['taken', 'refused'])
    queue.machine.withheldCount = 1
    expect([messageOf(), committed(2), committed(3)].map(publish)).toEqual(['refused', 'taken', 'refused'])
  })
})

test('an empty queue refuses a committed message above its limit of bytes', () => {
  const { publish } = open({ settings: { overflow: 'reject-publish', messageBytesMax: 9 } })
  expect(publish(committed(1))).toBe('refused')
})

test('a message that the extension hook excludes is discarded, and does not count as refused', () => {
  const { queue, publish, state } = open({})
  state.hookDiscards = true

  expect(publish()).toBe('discarded')
  expect(queue.machine.counts.refused).toBe(0)
})

test("a storage limit is named only for the client's publish that it has just refused", () => {
  const { admission, publish, state } = open({})
  state.ownerAllows = false
  expect(publish()).toBe('refused')
  expect(admission.failure).toMatchObject({ cause: 'storageLimit', limit: 'vhost is full' })

  expect(publish(deadLettered())).toBe('refused')
  expect(admission.failure.limit).toBeUndefined()
})

test('a message counts towards the limits of its vhost and of the user who declared the queue', () => {
  const { queue, publish, state, ownerAsked } = open({ vhost: 'v', declaredBy: 'alice' })
  state.ownerAllows = false
  expect([messageOf(), deadLettered()].map(publish)).toEqual(['refused', 'refused'])
  expect(ownerAsked).toEqual([
    [queue.record, messageOf().recordBytes, false],
    [queue.record, deadLettered().recordBytes, true],
  ])
})

test.each([
  [true, 'unsafe'],
  [false, 'taken'],
])('a queue that this node has not stored (durable: %s) answers: %s', (durable, answer) => {
  const { publish, state } = open({ durable })
  state.isStored = false
  expect(publish()).toBe(answer)
})

test("while its definition waits for a paused disk, a queue takes a client's publish, but no dead letter (DISKPAUSE-1)", () => {
  const { publish, state } = open({ durable: true })
  Object.assign(state, { isStored: false, storeLag: 'brief' })
  expect([messageOf(), deadLettered()].map(publish)).toEqual(['taken', 'unsafe'])
})

test.each([
  ['ownerAllows', 'refused'],
  ['isStored', 'unsafe'],
] as const)('dead-lettered messages do not overtake one that failed (%s is false)', (condition, answer) => {
  const { publish, state } = open()
  state[condition] = false
  expect(publish(deadLettered())).toBe(answer)
  state[condition] = true
  const answers = [messageOf(), deadLettered(true), deadLettered(), deadLettered(true)].map(publish)
  expect(answers).toEqual(['taken', 'refused', 'taken', 'taken'])
})

describe('deduplication', () => {
  test('continues with the ids and the committed sequences of an earlier leader', () => {
    const earlier = open({ settings: DEDUPLICATING })
    for (const message of [withId('a'), committed(1)]) earlier.publish(message)
    const { publish, state } = open({}, earlier.queue)
    expect([withId('a'), committed(1), committed(2)].map(publish)).toEqual(['duplicate', 'duplicate', 'taken'])
    expect(state.withheld).toBe(1)
  })

  test('reports figures while it is on, and forgets its ids only when it is turned off', () => {
    const { queue, admission, publish, change, transactions } = open({ settings: DEDUPLICATING })
    expect(admission.deduplicationFacts).toEqual({ idsRemembered: 0 })
    for (const id of ['a', 'a']) publish(withId(id))
    change({ lazy: true })
    expect([admission.deduplicationFacts, transactions.indexes]).toEqual([{ idsRemembered: 1 }, []])
    expect(queue.machine.counts.duplicates).toBe(1)
    change({ deduplication: undefined })
    expect(admission.deduplicationFacts).toEqual({})
  })

  test('applies to committed messages with different sequences', () => {
    const { publish } = open({ settings: DEDUPLICATING })
    const messages = [1, 2].map((sequence) => committed(sequence, { 'x-deduplication-header': 'a' }))
    expect(messages.map(publish)).toEqual(['taken', 'duplicate'])
  })

  test('reports the ids of an exchange, although the queue does not deduplicate', () => {
    const { admission } = open()
    admission.restoreId('once', { id: '"a', index: 1 as LogIndex, untilMs: FOR_EVER, isTransient: false })
    expect(admission.deduplicationFacts).toEqual({ idsRemembered: 1 })
  })

  test('applies to an id that was restored from a backup', () => {
    const { admission, publish } = open({ settings: DEDUPLICATING })
    admission.restoreId('', { id: '"a', index: 1 as LogIndex, untilMs: FOR_EVER, isTransient: false })
    expect(publish(withId('a'))).toBe('duplicate')
  })

  test('refuses a message that its guard rejects', () => {
    const { admission, publish } = open({ settings: DEDUPLICATING })
    admission.guard = () => false
    expect([publish(withId('a')), admission.idCount]).toEqual(['refused', 0])
  })

  test('records no id for a restored message, even after a check of another one', () => {
    const { admission } = open({ settings: DEDUPLICATING })
    admission.ask(withId('a'), true)
    admission.noteId(admission.waive())
    expect(admission.idCount).toBe(0)
  })
})

describe('a commit', () => {
  const ONE = { count: 1, bodyBytes: 10 }

  test('needs a stored queue, also while the queue expects its majority (DRIVER-8)', () => {
    const queue = Object.assign(new LimitedQueue(recordWith({})), { mirrors: { expectsMajority: true } })
    const { admission, state } = open({}, queue)
    expect(admission.askAll(ONE)).toEqual({ admittedBy: admission })
    state.isStored = false
    expect(admission.askAll(ONE)).toBe('unsafe')
    expect(admission.failure.cause).toBe('queueNotReady')
  })

  test('is written without a second check of the limits, which then apply again', () => {
    const { admission, publish } = open({ settings: ONE_MESSAGE })
    const demand = admission.askAll(ONE) as AdmittedDemand
    const answers = [publish()]
    Admission.writeAdmitted([demand], () => answers.push(publish()))
    expect([...answers, publish()]).toEqual(['taken', 'taken', 'refused'])
  })

  test.each([{ messagesMax: 2 }, { messageBytesMax: 25 }])(
    'reserves space under %j until its first release',
    (limit) => {
      const { admission, publish } = open({ settings: { overflow: 'reject-publish', ...limit } })
      const reservation = admission.reserve(ONE)
      expect([publish(), publish()]).toEqual(['taken', 'refused'])
      reservation.release()
      reservation.release()
      expect([publish(), publish()]).toEqual(['taken', 'refused'])
    },
  )

  test('of decisions only needs no space, but must be acceptable to the exchange', () => {
    const { admission, state } = open({ name: OF_EXCHANGE })
    const demand = { count: 0, bodyBytes: 0, entries: [COMMIT] }
    state.ownerAllows = false
    expect(admission.askAll(demand)).toEqual({ admittedBy: admission })
    state.acceptsAll = false
    expect(admission.askAll(demand)).toBe('refused')
    expect(admission.failure.cause).toBe('transactionRefused')
  })

  test.each([
    [OF_EXCHANGE, false, 'queueNotReady'],
    [COMMIT_QUEUE, false, 'queueNotReady'],
    [COMMIT_QUEUE, true, 'commitInterrupted'],
  ])('that %s refuses (loaded: %s) has the cause %s', (name, isLoaded, cause) => {
    const { admission, state } = open({ name })
    Object.assign(state, { isLoaded, acceptsAll: false })
    expect(admission.askAll({ count: 0, bodyBytes: 0, entries: [COMMIT] })).toBe('refused')
    expect(admission.failure.cause).toBe(cause)
  })

  test('that has reserved a decision excludes the contrary one, but no message of that transaction', () => {
    const { admission } = open({ name: OF_EXCHANGE })
    const isRefused = (entry: TransactionHeaders) => admission.askAll({ ...ONE, entries: [entry] }) === 'refused'
    const reservation = admission.reserve({ ...ONE, entries: [STAGE, COMMIT] })
    expect([STAGE, COMMIT, ROLLBACK].map(isRefused)).toEqual([false, false, true])
    reservation.release()
    expect(isRefused(ROLLBACK)).toBe(false)
  })
})

test.each([
  ['a staged message', OF_EXCHANGE, undefined, 'refused', []],
  ['a decision', OF_EXCHANGE, COMMIT, 'taken', [1]],
  ['a message of the commit queue', COMMIT_QUEUE, undefined, 'refused', []],
])('a transaction queue at its length limit answers %s', (_name, name, decision, answer, indexes) => {
  const { publish, state, transactions } = open({ name })
  state.ownerAllows = false
  transactions.decision = decision
  expect([publish(), transactions.indexes]).toEqual([answer, indexes])
})

test('a transaction queue checks a numbered message too', () => {
  const { publish, state, transactions } = open({ name: OF_EXCHANGE })
  state.ownerAllows = false
  transactions.decision = COMMIT
  expect(publish(committed(1))).toBe('taken')
})

describe('when its vhost is full', () => {
  test.each([
    [0, false],
    [1, true],
  ])('the queue of retained messages accepts only a deletion (%i bytes)', (bodyBytes, isRefused) => {
    const { admission, state } = open({ name: MQTT_RETAINED_QUEUE })
    state.ownerAllows = false

    expect(admission.ask(messageOf(contentOf({}, '', bodyBytes)), true) === 'refused').toBe(isRefused)
  })

  test.each([
    [1, true],
    [0, false],
  ])('a queue refuses a commit only if it adds messages (%i)', (count, isRefused) => {
    const { admission, state } = open()
    state.ownerAllows = false

    expect(admission.askAll({ count, bodyBytes: count }) === 'refused').toBe(isRefused)
    if (isRefused) expect(admission.failure.cause).toBe('storageLimit')
  })

  test.each([
    ['dead-lettered', () => deadLettered()],
    ['committed', () => committed(1)],
  ])('a refusal that the broker retries is not counted (%s)', (_, create) => {
    const { queue, admission, state } = open()
    state.ownerAllows = false

    expect(admission.ask(create(), true)).toBe('refused')
    expect(queue.machine.counts.refused).toBe(0)
  })
})

test("a setting's rule refuses a publish, and a commit with that message", () => {
  const messageRules = [{ refuses: (max, { bodyBytes }) => bodyBytes > max, value: 10 }]
  const { queue, admission, publish } = open({ settings: { messageRules } })
  const [small, large] = [10, 11].map((bytes) => messageOf(contentOf({}, '', bytes)))
  const demand = { count: 0, bodyBytes: 0 }
  expect(publish(small)).toBe('taken')
  expect(publish(large)).toBe('refused')

  for (const message of [small, small]) addDemand(demand, queue, message)
  expect(admission.askAll(demand), 'the rule does not apply to the total').toEqual({ admittedBy: admission })

  addDemand(demand, queue, large)
  expect(admission.askAll(demand)).toBe('refused')
})
