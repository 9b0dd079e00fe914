import { expect, test } from 'vitest'
import { Flights } from './flights.ts'

/** The pool of a window of two has four ids. */
const POOL = [32_769, 32_770, 32_771, 32_772]

function open({ isPersistent = true } = {}) {
  const events: string[] = []
  const writes: (() => void)[] = []
  const write = (changes, done = () => {}) => {
    events.push(...changes.map((change) => `write ${Object.values(change).join(' ')}`))
    writes.push(done)
  }
  const flights = new Flights({ release: (id) => events.push(`PUBREL ${id}`) }, isPersistent ? { write } : undefined, 2)
  const queueOf = (name: string, uid = 1) => ({
    record: { uid },
    settle: (index, outcome) => events.push(`${name} ${outcome} ${index}`),
  })
  const own = (index: number, name = 'own') => ({ queue: queueOf(name), index, isOwn: true })
  const finishWrites = () => {
    for (const done of writes.splice(0)) done()
  }
  return { flights, own, queueOf, finishWrites, take: () => events.splice(0) }
}

test('an id follows from the index, and comes from the upper half if it is in use (FLIGHT-1)', () => {
  const { flights, own } = open()
  const origins = [own(5), own(5 + 32_768), undefined, own(6)]
  expect(origins.map((origin) => flights.begin(1, origin))).toEqual([6, 32_773, 32_774, 7])
})

test('QoS 2 ids cycle through the pool, and leave it only if earlier connections hold all of it (FLIGHT-3)', () => {
  const { flights, own } = open()
  flights.resume([[POOL[1], 9]])
  const used = [1, 2, 3, 4].map((index) => {
    const id = flights.begin(2, own(index))
    flights.cancel(id, 'ack')
    return id
  })
  expect(used).toEqual([POOL[0], POOL[2], POOL[3], POOL[0]])
  flights.resume(POOL.map((id, i) => [id, 10 + i]))
  expect(flights.begin(2, undefined)).toBe(32_773)
})

test('a release of the pool ends with its last answer, and its timeout spares the exchanges that began since (FLIGHT-3)', () => {
  const { flights, own, take, finishWrites } = open()
  flights.resume([[POOL[1], 0]])
  const free = [POOL[0], POOL[2], POOL[3]]
  flights.releasePool()
  const timedOut = flights.watchReleases()
  expect([take(), flights.count]).toEqual([[POOL[1], ...free].map((id) => `PUBREL ${id}`), 4])
  expect([flights.completed(POOL[0]), take()]).toEqual([true, []])
  flights.received(flights.begin(2, own(5)), false)
  finishWrites()
  take()
  timedOut()
  expect([[...flights.awaited()].length, flights.count, take()]).toEqual([4, 1, []])
  flights.received(POOL[1], false)
  expect([POOL.map((id) => flights.completed(id)), flights.count]).toEqual([[true, true, true, true], 0])
  const writes = [`write completed ${POOL[0]}`, `write completed ${POOL[1]}`, 'write idsKnown']
  expect(take()).toEqual([`PUBREL ${POOL[1]}`, ...writes])
})

test.each([
  ['some', [POOL[0], POOL[1]], [`write sent ${POOL[2]} 0`, `write sent ${POOL[3]} 0`, 'write idsKnown']],
  ['none', [], []],
  ['all', POOL, ['write idsKnown']],
])('a client that disconnects after answering %s of the pool keeps its progress (FLIGHT-3)', (_, answered, writes) => {
  const { flights, take } = open()
  flights.releasePool()
  take()
  for (const id of answered) flights.completed(id)
  flights.close()
  flights.close()
  expect(take()).toEqual(writes)
})

test('a release of the pool that the client ignores ends with its answer to a later delivery (FLIGHT-4)', () => {
  const { flights, own, take } = open()
  flights.releasePool()
  flights.watchReleases()()
  take()
  flights.acknowledged(flights.begin(1, own(5)), false)
  expect(take()).toEqual(['own ack 5', 'write idsKnown'])
})

test.each([
  [4096, 0],
  [4097, 4097],
])('of %i unanswered exchanges beyond the pool, %i count after the timeout (FLIGHT-4)', (length, count) => {
  const { flights } = open()
  flights.resume(Array.from({ length }, (_, i) => [40_000 + i, 0]))
  flights.watchReleases()()
  expect(flights.count).toBe(count)
})

test('without a persistent session ids count from 1, and skip those in use after 65,535', () => {
  const { flights } = open({ isPersistent: false })
  expect([flights.begin(1, undefined), flights.begin(1, undefined)]).toEqual([1, 2])
  for (let id = 2; id < 65_535; id += 1) {
    flights.acknowledged(id, false)
    flights.begin(1, undefined)
  }
  expect(flights.begin(1, undefined)).toBe(2)
})

test.each([
  [false, 'own ack 5'],
  [true, 'own discard 5'],
])('a PUBACK whose error flag is %s settles its message once', (isError, event) => {
  const { flights, own, take } = open()
  const id = flights.begin(1, own(5))
  expect([flights.received(id, false), flights.completed(id), flights.count]).toEqual([false, false, 1])
  expect([flights.acknowledged(id, isError), flights.acknowledged(id, isError)]).toEqual([true, false])
  flights.cancel(id, 'discard')
  expect([take(), flights.count, flights.received(id, false)]).toEqual([[event], 0, false])
})

test('PUBREL waits until the message is removed, and is repeated for a later PUBREC (FLIGHT-2)', () => {
  const { flights, own, take, finishWrites } = open()
  const id = flights.begin(2, own(5))
  expect([flights.acknowledged(id, false), flights.completed(id)]).toEqual([false, false])
  expect([...flights.awaited()]).toEqual([[id, 'PUBREC']])
  expect([flights.received(id, false), flights.received(id, false), take()]).toEqual([true, true, ['write received 5']])
  finishWrites()
  expect([take(), [...flights.awaited()]]).toEqual([['own ack 5', `PUBREL ${id}`], [[id, 'PUBCOMP']]])
  expect(flights.adopt(own(5))).toBe(false)
  flights.received(id, false)
  expect([flights.completed(id), take(), flights.count]).toEqual([true, [`PUBREL ${id}`, `write completed ${id}`], 0])
})

test('a PUBREC with an error discards the message, and ends the exchange without PUBREL', () => {
  const { flights, own, take } = open()
  flights.received(flights.begin(2, own(5)), true)
  expect([take(), flights.count]).toEqual([['write completed 32769', 'own discard 5'], 0])
})

test('a resumed session repeats PUBREL at once, and reserves the ids of messages that are still queued', () => {
  const { flights, own, take } = open()
  flights.resume([
    [40, 0],
    [41, 5],
    [42, 6],
  ])
  expect([take(), flights.count, [...flights.awaited()]]).toEqual([['PUBREL 40'], 1, [[40, 'PUBCOMP']]])
  expect([flights.isExpected(5), flights.isExpected(7), flights.adopt(own(5))]).toEqual([true, false, false])
  expect([flights.begin(2, own(5)), flights.isExpected(5), flights.count]).toEqual([41, false, 2])
  flights.received(42, false)
  expect([take(), flights.count]).toEqual([['write received 6'], 3])
  expect([...open().flights.awaited()]).toEqual([])
})

test('a message that a new leader delivers again is settled with that leader', () => {
  const { flights, own, take } = open()
  const id = flights.begin(1, own(5, 'old'))
  expect([flights.adopt(own(5, 'new')), flights.adopt(own(6, 'new'))]).toEqual([true, false])
  flights.acknowledged(id, false)
  expect(take()).toEqual(['new ack 5'])
})

test('a claim moves only the deliveries of its shared queue, and a close returns all messages', () => {
  const { flights, own, queueOf, take } = open()
  const [old, other, next] = [queueOf('old', 1), queueOf('other', 2), queueOf('next', 1)]
  const shared = [old, other].map((queue, i) => ({ queue, index: 7 + i, isOwn: false }))
  for (const origin of [own(5), undefined, ...shared]) flights.begin(1, origin)
  expect([...flights.sharedQueues()]).toEqual([old, other])
  expect([flights.claimShared(next), flights.adopt(own(0))]).toEqual([[7], false])
  flights.close()
  expect([take(), [...flights.awaited()]]).toEqual([['own return 5', 'next return 7', 'other return 8'], []])
})

test('only the acknowledgement of a later delivery ends overdue exchanges, and it ends no others (FLIGHT-4)', () => {
  const { flights, take } = open()
  flights.resume([[POOL[0], 0]])
  const [earlier, unanswered] = [flights.begin(1, undefined), flights.begin(1, undefined)]
  flights.watchReleases()()
  take()

  flights.acknowledged(earlier, false)
  expect(take()).toEqual([])

  flights.acknowledged(flights.begin(1, undefined), false)
  expect(take()).toEqual([`write completed ${POOL[0]}`])
  expect([...flights.awaited()]).toEqual([[unanswered, 'PUBACK']])
})

test('a cancelled QoS 1 delivery is settled without a write to the session', () => {
  const { flights, own, take } = open()

  flights.cancel(flights.begin(1, own(5)), 'discard')

  expect(take()).toEqual(['own discard 5'])
})

test('a message that was acknowledged is not mistaken for a later one with the same packet id', () => {
  const { flights, own } = open()
  flights.acknowledged(flights.begin(1, own(5)), false)

  flights.begin(1, own(5 + 32_768))

  expect(flights.adopt(own(5))).toBe(false)
})
