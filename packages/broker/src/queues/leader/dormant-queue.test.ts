import { EPOCH_INDEXES, MessageRef, NO_TTL } from '@warren/kernel'
import { MESSAGE_LOGGED, messageMeta } from '@warren/queue'
import { describe, expect, test } from 'vitest'
import { dormantServices } from '../../../test-support/dormant-fakes.ts'
import { A, B, contentOf, messageOf, recordWith, settingsOf } from '../../../test-support/queue-fakes.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import { DormantQueue } from './dormant-queue.ts'

const PLAIN = { isPersistent: true, priority: 0, ttlMs: NO_TTL, bodyBytes: 10, recordBytes: 50 }
const UNSTORED = { isStored: () => false }
const nextEpoch = (leader) => ({
  epoch: 2,
  epochs: [{ epoch: 2, leader }],
})

function open(changes = {}, replaced = {}) {
  const services = { ...dormantServices(), ...replaced }
  return { ...services, queue: new DormantQueue(recordWith(changes), 0, services) }
}

function expiringIn(ttlMs) {
  const content = contentOf()
  const message = new MessageRef()
  message.begin(content, 0, content.length, true, 10, 0, ttlMs)
  return message
}

describe('DORMANT-3: a dormant queue', () => {
  test.each([
    ['mustWake', 'it has mirrors', { record: { mirrors: [B] } }],
    ['mustWake', 'it has a selector', { settings: settingsOf({ 'x-jms-selector': 'a = 1' }) }],
    ['mustWake', 'it excludes a publisher', { settings: settingsOf({ 'x-jms-no-local': 'client' }) }],
    ['mustWake', 'a setting refuses the message', { settings: { messageRules: [{ refuses: () => true }] } }],
    ['mustWake', 'its TTL is 0', { settings: { messageTtlMs: 0 } }],
    ['mustWake', 'the message is committed', { message: { isCommitted: true } }],
    ['mustWake', 'an exchange may know the id', { hasId: true, services: { deduplicating: { isOn: true } } }],
    ['mustWake', 'it would refuse a dead-lettered message', { message: { isDeadLetter: true }, services: UNSTORED }],
    ['taken', 'the message fits exactly', { settings: { messageBytesMax: 10 } }],
    ['taken', 'nothing deduplicates the id', { hasId: true }],
    ['taken', 'it deduplicates, and the message has no id', { settings: { deduplication: {} } }],
    ['mustWake', 'its declaration is not stored', { services: UNSTORED }],
    ['taken', 'it is not stored, and no confirm is due', { isConfirmed: false, services: UNSTORED }],
    ['taken', 'it is transient, and so never stored', { record: { durable: false }, services: UNSTORED }],
    ['discarded', 'a protocol excludes the message', { services: { extensionHook: { discards: () => true } } }],
  ])('answers %s if %s', (answer, _, { record, settings, services, message, hasId = false, isConfirmed = true }) => {
    const { queue } = open({ ...record, settings }, services)

    expect(queue.admit({ ...PLAIN, ...message }, isConfirmed, { hasId: () => hasId })).toBe(answer)
  })

  test.each([
    ['quorum', true],
    ['classic', false],
  ])('of type %s makes a transient message persistent: %s', (type, isPersistent) => {
    const message = messageOf(contentOf(), false)

    open({ settings: { type } }).queue.admit(message, true, { hasId: () => false })

    expect(message.isPersistent).toBe(isPersistent)
  })

  test.each([
    [{}, 1],
    [{ isDeadLetter: true }, 0],
    [{ isCommitted: true }, 0],
  ])('counts only refusals that reach a client: %j', (message, count) => {
    const { queue } = open()

    queue.countRefusal(message)

    expect(queue.counts.refused).toBe(count)
  })
})

describe('DORMANT-4', () => {
  test.each([
    [{ isPersistent: true }, 1, 0],
    [{ isPersistent: false }, 0, 0],
    [{ isPersistent: true, durable: false }, 0, 0],
    [{ isPersistent: false, copiesAll: true }, 0, 0],
    [{ isPersistent: false, standby: B }, 0, 0],
    [{ isPersistent: false, standby: B, copiesAll: true }, 1, 1],
  ])(
    'with %j, two messages need %i logged and %i standby watermarks',
    ({ isPersistent, copiesAll = false, ...record }, loggedCount, standbyCount) => {
      const { queue, logged, standby, standbyNotes } = open(record)
      standby.copiesAll = copiesAll

      queue.prepareAppend(isPersistent)
      queue.prepareAppend(isPersistent)

      expect(queue.notes().has(NOTES.delivered)).toBe(loggedCount > 0)
      expect(logged.written).toHaveLength(loggedCount)
      expect(standbyNotes).toHaveLength(standbyCount)
    },
  )

  test.each([{ durable: false }, { exclusiveOwner: 'connection' }])(
    'a queue with %j keeps its notes in memory',
    (record) => {
      const { queue, logged } = open(record)

      queue.keepNotes(new Map([['old', '1']]))
      queue.note('new', '2')

      expect(Object.fromEntries(queue.notes())).toEqual({ old: '1', new: '2' })
      expect(logged.written).toEqual([])
    },
  )

  test.each([
    [1, true, 0],
    [2, true, 1],
    [2, false, 0],
  ])('only a new epoch rewrites an existing watermark (epoch %i, watermark %s)', (epoch, hasWatermark, count) => {
    const { queue, logged } = open()
    queue.hasWatermark = hasWatermark

    queue.follow(recordWith({ epoch }))

    expect(queue.epoch).toBe(epoch)
    expect(queue.nextIndex).toBe(epoch * EPOCH_INDEXES + 1)
    expect(logged.written).toHaveLength(count)
  })
})

describe('DORMANT-5: a dormant queue', () => {
  test('wakes at the earliest deadline, which includes the time in transit', () => {
    const { queue, deadlines, time } = open()
    const delayed = expiringIn(100)
    delayed.waited(30)

    for (const message of [expiringIn(80), delayed, expiringIn(90)]) queue.enqueue(1, message, 0)
    expect(deadlines.get(queue.uid)).toBe(time.nowMs + 70)
    expect(queue.wakesFor(PLAIN, {})).toBe(false)

    time.nowMs += 70
    expect(queue.wakesFor(PLAIN, {})).toBe(true)
  })

  test.each([
    ['ids and equal settings', { idBytes: 1 }, { settings: {} }, true],
    ['ids and other settings', { idBytes: 1 }, { settings: { messagesMax: 1 } }, false],
    ['ids and the same leader', { idBytes: 1 }, nextEpoch(A), true],
    ['ids and an interim leader', { idBytes: 1 }, nextEpoch(B), false],
    ['ids and an unknown epoch', { idBytes: 1 }, { ...nextEpoch(A), epoch: 3 }, false],
    ['no state and an interim leader', {}, nextEpoch(B), true],
    ['replicas and the same leader', { replication: {} }, nextEpoch(A), true],
    ['replicas and an interim leader', { replication: {} }, nextEpoch(B), false],
  ])('decides whether it can stay dormant with %s', (_, state, changes, canFollow) => {
    const queue = Object.assign(open().queue, state)

    expect(queue.canFollow(recordWith(changes))).toBe(canFollow)
  })
})

describe('DORMANT-7: a dormant queue', () => {
  test.each([
    [2, 21, undefined],
    [3, undefined, undefined],
    [4, 41, 41],
  ])('finds index %i at %s, and as a transient message at %s', (index, position, transient) => {
    const { queue } = open()
    queue.add(2, 21, messageMeta(10, MESSAGE_LOGGED), Number.POSITIVE_INFINITY)
    queue.add(4, 41, messageMeta(10, 0), Number.POSITIVE_INFINITY)

    expect(queue.positionOf(index)).toBe(position)
    expect(queue.transientPositionOf(index)).toBe(transient)
  })

  test('counts its publishes and disk writes, also for the node', () => {
    const { queue, counts } = open()

    for (const flags of [MESSAGE_LOGGED, 0, 0]) queue.enqueue(1, messageOf(), flags)

    expect(queue.numbers()).toMatchObject({ published: 3, diskWrites: 1 })
    expect(counts).toMatchObject({ pastPublished: 3, pastDiskWrites: 1 })
    expect(queue.estimateNextBytes()).toBe(10)
    expect(queue.lastIndex).toBe(EPOCH_INDEXES + 3)
  })

  test.each([
    ['group', 0],
    [undefined, undefined],
  ])('with the group key %s reports %s groups', (groupKey, count) => {
    expect(open({ settings: { groupKey } }).queue.numbers().messageGroups).toBe(count)
  })
})
