import { describe, expect, test } from 'vitest'
import { USER, VHOST } from '../../test-support/limit-nodes.ts'
import { StoredTotals } from './stored-totals.ts'

const QUEUE = { name: 'q', vhost: '/', declaredBy: 'anna', leader: 'a' }
const NONE = { count: 0, bodyBytes: 0 }

function open(first = {}) {
  const records = new Map([
    [1, { ...QUEUE, ...first }],
    [2, QUEUE],
  ])
  const streams = new Map()
  const totals = new StoredTotals({ nodeId: 'a', recordOf: (uid) => records.get(uid), streamSizes: () => [...streams] })
  const change = (fields, kind = 'queueChanged') => {
    records.set(1, fields && { ...QUEUE, ...fields })
    totals.onEvents([{ kind, queue: { uid: 1 } }])
  }
  return { totals, streams, change }
}

describe.each([VHOST, USER])('the totals of a $kind', (owner) => {
  test.each([
    ['a leader', {}, { bytes: 70, inTransitBytes: 0, replicaBytes: 0 }],
    ['a replica', { leader: 'b' }, { bytes: 0, inTransitBytes: 0, replicaBytes: 70 }],
    ['a transaction queue', { name: 'amq.transactions.x' }, { bytes: 70, inTransitBytes: 70, replicaBytes: 0 }],
  ])('follow the messages of %s (TOTALS-1)', (_, fields, expected) => {
    const { totals } = open(fields)

    totals.add(1, 100, 2)
    totals.add(1, -30, -1)

    expect(totals.of(owner)).toMatchObject({ ...owner, ...expected })
    expect(totals.bytesOf(1)).toBe(70)
  })

  test('count a former leader as a replica, without dead-lettered messages (TOTALS-2)', () => {
    const { totals, change } = open()
    totals.add(1, 100, 1)
    totals.add(2, 5, 1)
    totals.setDeadLetters(1, { count: 1, bodyBytes: 10 }, NONE)

    change({ leader: 'b' })
    totals.setDeadLetters(1, { count: 1, bodyBytes: 10 }, NONE)

    expect(totals.of(owner)).toMatchObject({ bytes: 5, inTransitBytes: 0, replicaBytes: 100 })
  })

  test.each(['queueDeleted', 'vhostDeleted'])('are removed after %s', (kind) => {
    const { totals, change } = open()
    totals.add(1, 100, 1)

    change(undefined, kind)

    expect(totals.of(owner)).toBeUndefined()
  })

  // Besides its body, each of the four messages has 10 of the queue's 100 bytes.
  test.each([
    [{ count: 1, bodyBytes: 10 }, { count: 3, bodyBytes: 50 }, 20],
    [{ count: 4, bodyBytes: 60 }, NONE, 100],
    [NONE, NONE, 0],
  ])('count dead-lettered messages %j beside %j as %i bytes in transit', (waiting, others, bytes) => {
    const { totals, change } = open()
    totals.add(1, 100, 4)

    totals.setDeadLetters(1, { count: 2, bodyBytes: 30 }, { count: 2, bodyBytes: 30 })
    totals.setDeadLetters(1, waiting, others)
    change({})

    expect(totals.of(owner).inTransitBytes).toBe(bytes)
  })

  test('include bytes outside queues until they are subtracted', () => {
    const { totals } = open()

    totals.addOutsideQueues('/', 'anna', 40)
    expect(totals.of(owner)).toMatchObject({ bytes: 40, outsideQueuesBytes: 40 })

    totals.addOutsideQueues('/', 'anna', -40)
    expect(totals.of(owner)).toBeUndefined()
  })

  test('are removed by a tick only while the queue is empty', () => {
    const { totals } = open()
    for (const sign of [1, -1, 1]) totals.add(1, sign * 10, sign)
    totals.tick()
    expect(totals.of(owner).bytes).toBe(10)

    totals.add(1, -10, -1)
    totals.tick()
    expect(totals.of(owner)).toBeUndefined()

    totals.add(1, 7, 1)
    totals.tick()
    expect(totals.of(owner).bytes).toBe(7)
    expect(totals.bytesOf(1)).toBe(7)
  })
})

test('messages count from the declaration of their queue until its deletion (TOTALS-2)', () => {
  const { totals, change } = open()
  change(undefined, 'queueDeleted')
  totals.add(1, 100, 3)
  totals.add(2, 5, 1)

  change({ leader: 'b', declaredBy: undefined }, 'queueDeclared')
  expect(totals.of(VHOST)).toMatchObject({ messages: 4, replicaBytes: 100 })

  change(undefined, 'queueDeleted')
  expect(totals.of(VHOST)).toMatchObject({ messages: 1, replicaBytes: 0 })
})

test('a queue no longer counts for a user that its record does not name', () => {
  const { totals, change } = open()
  totals.add(1, 100, 1)

  change({ declaredBy: undefined })

  expect(totals.of(USER)).toBeUndefined()
})

test('a stream counts with its latest size until it leaves the node', () => {
  const { totals, streams, change } = open()
  streams.set(1, 100).set(2, 5)
  totals.tick()
  streams.set(1, 60)
  totals.tick()
  expect(totals.of(VHOST)).toMatchObject({ bytes: 65, streamBytes: 65, messages: 0 })

  change(undefined, 'queueDeleted')
  expect(totals.of(VHOST)).toMatchObject({ bytes: 5, streamBytes: 5 })

  streams.clear()
  totals.tick()
  expect(totals.of(VHOST)).toBeUndefined()
})
