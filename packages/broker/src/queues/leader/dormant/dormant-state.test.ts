import { EPOCH_INDEXES } from '@warren/kernel'
import { MESSAGE_LOGGED, MESSAGE_REDELIVERED, messageMeta, ProducerTable } from '@warren/queue'
import { describe, expect, test } from 'vitest'
import { dormantServices } from '../../../../test-support/dormant-fakes.ts'
import { B, recordWith, settingsOf } from '../../../../test-support/queue-fakes.ts'
import { DormantReplica } from '../../mirror/replica/dormant-replica.ts'
import { NOTES } from '../../records/notes/note-kinds.ts'
import { idBytesOf } from '../../records/notes/queue-notes.ts'
import { DORMANT_MESSAGES_MAX, DormantQueue } from '../dormant-queue.ts'
import { dormantAfterPromotion, dormantAfterRestart, dormantAfterStepDown, mayOweTokens } from './dormant-state.ts'

const DEDUPLICATING = { deduplication: {} }
const WALL_MS = dormantServices().time.wallMs

/** The messages have the indexes 1 to `count`, and 10 bytes each. */
function restart({ count = 2, notes = {}, ...changes }) {
  const services = dormantServices()
  for (const note of Object.entries(notes)) services.logged.notes.set(...note)
  const indexes = Float64Array.from({ length: count }, (_, at) => at + 1)
  const bodies = new Int32Array(count).fill(10)
  const recovered = { indexes, positions: indexes, bodies, lastIndex: 0, notes: new Map(services.logged.notes) }
  return dormantAfterRestart(recordWith(changes), recovered, services)
}

describe('DORMANT-6: a start', () => {
  test.each([
    ['a long backlog', { count: DORMANT_MESSAGES_MAX + 1 }],
    [
      'thousands of notes',
      { notes: Object.fromEntries(Array.from({ length: 2_000 }, (_, id) => [NOTES.mqttIncoming + id, 'id'])) },
    ],
    ['grouped messages', { settings: settingsOf({ 'x-message-group-key': 'group' }) }],
    ['too many messages', { settings: { messagesMax: 1 } }],
    ['too many bytes', { settings: { messageBytesMax: 19 } }],
    ['pending dead-lettered messages', { notes: { 'dead 1': '1 0 r1' } }],
    ['an id, although it no longer deduplicates', { notes: { 'id 0 ': '1 - a' } }],
    ['an id of an exchange', { settings: DEDUPLICATING, notes: { 'id 0 7': '1 - a' } }],
    ['the id of a transient message', { settings: DEDUPLICATING, notes: { 'id 0 ': '~1 - a' } }],
    ['the id of a lost message', { settings: DEDUPLICATING, notes: { 'id 0 ': '3 - a' } }],
    ['purged ids', { notes: { 'ids-void': '1' } }],
    ['the requeues of a message that is gone', { notes: { 'returns 3': '1' } }],
    ['a running retry delay', { notes: { 'returns 1': `1 ${WALL_MS + 1} 0` } }],
    ['a message above the delivery limit', { settings: { deliveryLimit: 1 }, notes: { 'returns 1': '2' } }],
    ['an unsafe batch of a restore', { notes: { 'restore r': '0 1 2' } }],
  ])('opens a queue with %s', (_, state) => {
    expect(restart(state)).toBeUndefined()
  })

  test.each([
    ['the longest dormant backlog', { count: DORMANT_MESSAGES_MAX }],
    ['groups, but no messages', { count: 0, settings: settingsOf({ 'x-message-group-key': 'group' }) }],
    ['a backlog at its limits', { settings: { messagesMax: 2, messageBytesMax: 20 } }],
    ['a retry delay that has just ended', { notes: { 'returns 1': `1 ${WALL_MS} 0` } }],
    ['a message at the delivery limit', { settings: { deliveryLimit: 2 }, notes: { 'returns 1': '2' } }],
    ['a completed restore', { notes: { 'restore r': '2 0 0' } }],
  ])('leaves a queue dormant that has %s', (_, state) => {
    expect(restart(state).size).toBe(state.count ?? 2)
  })

  test('charges the sequences of transactions as ids, but does not report them', () => {
    const queue = restart({ settings: DEDUPLICATING, notes: { 'id 0 ': '2 - a', 'id 0 transactions-7': '1 - 5' } })

    expect(queue.idCount).toBe(1)
    expect(queue.idBytes).toBe(idBytesOf('2 - a') + idBytesOf('1 - 5'))
  })

  test.each([
    ['a watermark of this leader', { notes: { delivered: '1 ' } }, [], true],
    ['no watermark', {}, [1, 2], false],
    ['a watermark from before an unknown epoch', { epoch: 3, notes: { delivered: '1 ' } }, [1, 2], false],
    ['a watermark without messages', { count: 0, notes: { delivered: '1 ' } }, [], false],
  ])('marks the messages that may have been delivered, given %s', (_, state, redelivered, hasWatermark) => {
    const queue = restart(state)

    const marked = []
    queue.forEachMessage((index, _position, meta) => {
      if (meta & MESSAGE_REDELIVERED) marked.push(index)
    })
    expect(marked).toEqual(redelivered)
    expect(queue.hasWatermark).toBe(hasWatermark)
    expect(queue.notes().has(NOTES.delivered)).toBe(hasWatermark)
  })

  test('records a new TTL only for the messages that follow the backlog', () => {
    const queue = restart({ settings: { messageTtlMs: 500 } })

    expect(queue.notes().get(NOTES.ttl)).toBe(`0:- ${queue.nextIndex}:500`)
    expect(queue.deadlineMs).toBe(Number.POSITIVE_INFINITY)
  })
})

describe('VISIT-6', () => {
  function promote(changes, state = {}, flags = MESSAGE_LOGGED) {
    const record = recordWith({ epoch: 2, ...changes })
    const replica = Object.assign(new DormantReplica(record, 1, 5), state)
    replica.add(5, 50, messageMeta(10, flags))
    return dormantAfterPromotion(record, replica, dormantServices())
  }

  test.each([
    [{ type: 'quorum' }, MESSAGE_LOGGED, true],
    [{ type: 'quorum' }, 0, false],
    [{ type: 'classic' }, 0, true],
    [{ messagesMax: 0 }, 0, false],
  ])('a promoted replica with %j and message flags %i stays dormant: %s', (settings, flags, isDormant) => {
    expect(promote({ settings }, {}, flags) !== undefined).toBe(isDormant)
  })

  test.each([
    [1, { epoch: 1, lastIndex: 5 }, 2 * EPOCH_INDEXES],
    [0, undefined, 0],
  ])(
    'a promotion trusts the last index only after an announcement (epoch %i)',
    (announcedEpoch, inherited, dormantIndex) => {
      const { replication } = promote({}, { announcedEpoch, producers: new ProducerTable(9).pack() })

      const producers = ProducerTable.unpack(replication.producers)
      expect(producers.since).toBe(2)
      expect(producers.inherited.at(-1)).toEqual(inherited)
      expect(replication.formerMembers.dormantIndex).toBe(dormantIndex)
    },
  )

  test('a promoted transient replica keeps its notes', () => {
    const queue = promote({ durable: false }, { unloggedNotes: new Map([['returns 5', '1']]) })

    expect(queue.notes().get('returns 5')).toBe('1')
  })

  test.each([true, false])('a former leader passes on its state without the watermark (durable: %s)', (durable) => {
    const services = dormantServices()
    const producers = new ProducerTable(1).pack()
    const queue = new DormantQueue(recordWith({ durable }), 0, services)
    Object.assign(queue, { idBytes: 400, replication: { producers } })
    queue.note('id 0 ', '1 - a')
    queue.writeWatermark()

    const replica = dormantAfterStepDown(queue.record, queue)

    expect(replica).toMatchObject({ idBytes: 400, producers })
    expect([...replica.notesIn(services.messageLog)]).toEqual([['id 0 ', '1 - a']])
  })
})

test.each([
  [[B], {}, true],
  [[], {}, false],
  [[B], undefined, false],
])('RATE-3: a queue with the mirrors %j and the rate limit %j may owe tokens: %s', (mirrors, deliveryRate, owes) => {
  expect(mayOweTokens(recordWith({ mirrors, settings: { deliveryRate } }))).toBe(owes)
})
