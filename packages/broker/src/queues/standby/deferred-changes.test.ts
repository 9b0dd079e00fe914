import { describe, expect, test } from 'vitest'
import { A } from '../../../test-support/queue-fakes.ts'
import { RECORD_BYTES, StandbyMember } from '../../../test-support/standby-member.ts'
import { ranges } from '../../../test-support/wire-records.ts'
import { NOTES } from '../records/notes/note-kinds.ts'

test('only stored messages are withheld, until their round is released (DEFER-1, DEFER-3)', () => {
  const member = StandbyMember.with(1, 2, 4, 5)
  const { deferred } = member.replicas
  member.settle(1, 4)
  member.note('x', 'text')
  member.mark()
  member.settle(5)
  member.mark()
  expect(deferred.withheldBytes).toBe(4 * RECORD_BYTES)
  expect(deferred.size, 'three runs and a note').toBe(4)

  member.mark({ mayRelease: true, releasedRound: 1 })
  expect(member.replica.indexes).toEqual([5])
  expect(deferred.withheldBytes).toBe(RECORD_BYTES)
  expect(deferred.size).toBe(1)
})

test('a new session replaces the deferred settlements with its stale messages (DEFER-2)', () => {
  const member = StandbyMember.with(1, 2, 3)
  member.settle(1)
  member.open(ranges([1, 1]))
  expect(member.replicas.deferred.withheldBytes).toBe(2 * RECORD_BYTES)

  member.release()
  expect(member.replica.indexes).toEqual([1])
})

test('the changes from a closed lane are never applied', () => {
  const member = StandbyMember.with(1)
  member.settle(1)
  member.replicas.closed(A)
  member.release()

  expect(member.replica.indexes).toEqual([1])
  expect(member.replicas.deferred.withheldBytes).toBe(0)
})

test('the changes of failed rounds are merged, and none is released early or lost (DEFER-3)', () => {
  const member = StandbyMember.with(1, 2, 3, 4, 5, 6)
  member.mark()
  for (let index = 1; index <= 5; index += 1) {
    member.settle(index)
    member.note('x', `text ${index}`)
    member.mark()
  }
  expect(member.replicas.deferred.size, 'a run and a note in each of two batches').toBe(4)
  expect(member.replicas.deferred.withheldBytes).toBe(5 * RECORD_BYTES)

  member.mark({ mayRelease: true, releasedRound: 1 })
  expect(member.replica.size).toBe(6)

  member.release()
  expect(member.replica.indexes).toEqual([6])
  expect(member.replica.notes.get('x')).toBe('text 5')
})

describe('a deleted note', () => {
  test('leaves nothing if it was set in the same batch', () => {
    const member = StandbyMember.with()
    member.note('other', 'text')
    member.mark()
    member.note('x', 'text')
    member.note('x', '')

    expect(member.replicas.deferred.size).toBe(1)
  })

  test.each(['mark', 'release'])('is deleted if it was set before the last %s', (step) => {
    const member = StandbyMember.with()
    member.note('x', 'text')
    member[step]()
    member.note('x', '')
    member.release()

    expect(member.replica.notes.get('x')).toBeUndefined()
  })
})

test('a batch without the head of a commit part does not gain one (DEFER-5)', () => {
  const member = StandbyMember.with(1)
  const key = `${NOTES.commitHead}id`
  member.settle(1)
  member.mark()
  member.note(key, '{"indexes":[2]}')
  member.mark({ mayRelease: true, releasedRound: 1 })

  expect(member.replica.notes.get(key)).toBeUndefined()
})

describe('beyond the limit (DEFER-4)', () => {
  /** Has the messages 1 to 9, of which 1 to 4 are protected. */
  function withoutSpace() {
    const member = StandbyMember.with(1, 2, 3, 4)
    member.mark({ mayRelease: true })
    member.messages(5, 6, 7, 8, 9)
    member.resources.spareDiskBytes = 0
    return member
  }

  test('unprotected messages are dropped, which leaves a hole until their release', () => {
    const member = withoutSpace()
    member.settle(1)
    member.settle(3, 4)
    member.settle(8)
    member.mark()
    expect(member.replica.indexes).toEqual([1, 2, 3, 4, 7, 9])
    expect(member.replicas.deferred.withheldBytes).toBe(3 * RECORD_BYTES)
    expect(member.replicas.deferred.size).toBe(2)
    expect(member.received).toEqual({ index: 4, hasHole: true })

    member.release()
    expect(member.replica.indexes).toEqual([2, 7, 9])
    expect(member.received).toEqual({ index: 9, hasHole: false })
  })

  test.each([
    ['the limit is only reached', 5, RECORD_BYTES, false],
    ['the message is protected', 4, 0, false],
    ['a mark that could release has followed the message', 5, 0, true],
  ])('nothing is dropped if %s', (_, index, spareDiskBytes, mayRelease) => {
    const member = withoutSpace()
    member.resources.spareDiskBytes = spareDiskBytes
    member.settle(index)
    member.mark({ mayRelease })
    member.mark()

    expect(member.replica.size).toBe(9)
    expect(member.received.hasHole).toBe(false)
  })

  test('the hole stays until the last drop is released', () => {
    const member = withoutSpace()
    for (const index of [5, 6, 7]) {
      member.settle(index)
      member.mark()
    }
    member.mark({ mayRelease: true, releasedRound: 3 })
    expect(member.received).toEqual({ index: 4, hasHole: true })

    member.settle(8)
    member.release()
    expect(member.received.hasHole).toBe(false)
  })

  test('the hole outlasts a new session, until that session is released', () => {
    const member = withoutSpace()
    member.settle(5)
    member.mark()
    member.open(ranges([1, 4], [6, 5]))
    member.messages(10)
    member.filled()
    expect(member.received).toEqual({ index: 4, hasHole: true })

    member.release()
    expect(member.received).toEqual({ index: 10, hasHole: false })
  })
})

describe('a release that exceeds a slice', () => {
  function releasing() {
    const member = StandbyMember.with(1, 2, 3, 4, 5, 6, 7, 8, 9)
    member.turn.sliceMessages = 2
    member.settle(1, 5)
    member.settle(7, 2)
    member.note('x', 'text')
    member.note('y', 'text')
    member.mark()
    member.answers()
    member.mark({ mayRelease: true, releasedRound: 1 })
    return member
  }

  test('delays the answers to marks until its last slice (ANSWER-1)', () => {
    const member = releasing()
    member.mark()
    expect(member.replica.size).toBe(7)
    expect(member.answers()).toEqual([])

    member.time.advance(1)
    expect(member.replica.indexes).toEqual([6, 9])
    expect(member.replica.notes.get('y')).toBe('text')
    expect(member.answers()).toHaveLength(2)
  })

  test('ends when the application stops', () => {
    const member = releasing()
    member.replicas.stop()
    member.time.advance(1)

    expect(member.replica.size).toBe(7)
    expect(member.answers()).toEqual([])
  })

  test('logs its notes in slices too', () => {
    const member = StandbyMember.with()
    member.turn.sliceMessages = 1
    member.note('x', 'text')
    member.note('y', 'text')
    member.release()
    expect(member.replica.notes.get('y')).toBeUndefined()

    member.time.advance(1)
    expect(member.replica.notes.get('y')).toBe('text')
  })
})

test('a released drop does not close the hole of an unfinished copy (RECEIVED-1)', () => {
  const member = new StandbyMember()
  member.open(ranges([1, 3]))
  member.messages(4)
  member.settle(4)
  member.resources.spareDiskBytes = 0
  member.release()

  expect(member.received).toEqual({ index: 0, hasHole: true })
})

test('the release of merged drops closes their hole', () => {
  const member = StandbyMember.with(1, 2, 3)
  member.resources.spareDiskBytes = 0
  for (const index of [1, 2]) {
    member.settle(index)
    member.mark()
  }
  member.release()

  expect(member.received).toEqual({ index: 3, hasHole: false })
})

test('a settlement is charged only for the indexes up to the last stored one', () => {
  const member = StandbyMember.with(100, 109)
  const { units } = member.turn.scheduler
  member.settle(100, 1_000_000)

  expect(member.turn.scheduler.units - units).toBe(10)
})

test('a head whose release has begun is not marked as written (DEFER-5)', () => {
  const member = StandbyMember.with(1, 2)
  const key = `${NOTES.commitHead}id`
  member.turn.sliceMessages = 1
  member.settle(1, 2)
  member.note(key, '{}')
  member.release()
  member.note(key, '{"indexes":[3]}')
  member.time.advance(1)

  expect(member.replica.notes.get(key)).toBe('{}')
})

test('the settlements reach the log before the notes of the same batch (REQUEUES-3)', () => {
  const member = StandbyMember.with(1)
  const { replica } = member
  const flushed = []
  replica.flush = () => flushed.push({ messages: replica.size, note: replica.notes.get('x') })
  member.note('x', 'text')
  member.settle(1)

  member.release()

  expect(flushed).toContainEqual({ messages: 0, note: undefined })
  expect(replica.notes.get('x')).toBe('text')
})
