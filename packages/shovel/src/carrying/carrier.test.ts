import { ByteWriter, encodeContentHeader } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import type { ClientConnection } from '../client/client-connection.ts'
import type { ConnectionOwner } from '../client/frame-reader.ts'
import { Carrier, type CarrierOptions } from './carrier.ts'
import type { ShovelPublisher } from './publisher.ts'
import { Tally } from './tally.ts'

/** A carrier with one unconfirmed message. */
function carrying(options: Partial<CarrierOptions> = {}) {
  const owners: ConnectionOwner[] = []
  const nothing = (): void => undefined
  const connection = () => {
    const listen = (owner: ConnectionOwner) => owners.push(owner)
    const parts = {
      out: new ByteWriter(),
      unsentBytes: 0,
      listen,
      settle: nothing,
      flush: nothing,
      pause: nothing,
      resume: nothing,
    }
    return parts as unknown as ClientConnection // All that a carrier asks of it here.
  }
  const [time, tally] = [new ManualTime(), new Tally()]
  tally.samples.isDue = () => false
  const target = connection()
  const carrier = new Carrier({
    source: connection(),
    destination: target,
    publisher: { publish: () => true } as unknown as ShovelPublisher,
    ackMode: 'on-confirm',
    limit: undefined,
    prefetch: 1,
    singleMessage: undefined,
    memory: { lease: () => ({ resize() {}, release() {} }), isFull: () => false },
    timers: time,
    clock: time,
    tally,
    skipped: nothing,
    ended: nothing,
    ...options,
  })
  const [destination, source] = owners
  const header = new ByteWriter()
  encodeContentHeader({}, 0, 1, header)
  source?.delivered(1, header.toBuffer(), 0, 0, 0, header.length)
  return { carrier, time, tally, source, destination, out: target.out }
}

function draining() {
  const parts = carrying()
  parts.carrier.drain(() => undefined)
  return parts
}

test('a confirm that has come while the process stood still is read before the carrier ends', () => {
  const { time, tally, destination } = draining()
  time.skip(5_000)
  time.advance(0)
  destination?.settled(1, false, true)
  destination?.turnEnded()
  expect(tally).toMatchObject({ confirmed: 1, uncertain: 0 })
})

test('a confirm that does not come is waited for a second', () => {
  const { time, tally } = draining()
  time.advance(1_000)
  expect(tally).toMatchObject({ confirmed: 0, uncertain: 1, open: 0 })
})

test('a single-message carrier that loses its source ends only once its message is confirmed (RECONNECT-2)', () => {
  const ended = vi.fn()
  const { tally, source, destination } = carrying({
    ended,
    singleMessage: { stalled: undefined, sourceLost() {}, passed() {} },
  })
  source?.lost('closed')
  destination?.turnEnded()
  expect(ended).not.toHaveBeenCalled()
  destination?.settled(1, false, true)
  destination?.turnEnded()
  expect(tally.confirmed).toBe(1)
  expect(ended.mock.calls).toEqual([['source: closed']])
})

test('an exchange that nacks is probed with one message at growing intervals, and gets the rest once it accepts', () => {
  const publish = (out: ByteWriter): boolean => {
    const frame = Buffer.concat([Buffer.alloc(13), Buffer.from([1, 120, 0])]) // The exchange `x`, and an empty key.
    out.range(frame, 0, frame.length)
    return true
  }
  const { carrier, time, source, destination, out } = carrying({ limit: 100, publisher: { publish } })
  for (let tag = 2; tag <= 50; tag += 1) source?.delivered(tag, Buffer.alloc(0), 0, 0, 0, 0)
  let answered = 0
  const answerAll = (isPositive: boolean): void => {
    const published = out.length / 16
    if (published > answered) destination?.settled(published, true, isPositive)
    answered = published
    destination?.turnEnded()
  }

  for (let elapsedMs = 0; elapsedMs < 60_000; elapsedMs += 100) {
    answerAll(false)
    time.advance(100)
  }
  expect(answered - 50, 'repetitions in a minute').toBeLessThan(12)

  const before = answered
  time.advance(30_000)
  for (let round = 0; round < 6; round += 1) answerAll(true)
  expect(carrier.arrived).toBe(50)
  expect(answered - before).toBe(50)
})

/** A shovel from a queue of numbered messages to an exchange with two queues, of which `full` has a length limit. */
function toFanout(count: number, prefetch: number) {
  const time = new ManualTime()
  const ready = Array.from({ length: count }, (_, number) => ({ number, isRedelivered: false }))
  const unacked = new Map<number, number>()
  const queues = { full: [] as number[], other: [] as number[], space: 0 }
  const owners: ConnectionOwner[] = []
  const end = { listen: (owner: ConnectionOwner) => owners.push(owner), flush() {}, unsentBytes: 0, heldBytes: 0 }
  const out = new ByteWriter()
  let [lastTag, lastNumber, isPaused] = [0, 0, false]
  const source = {
    ...end,
    isRedelivered: false,
    pause: () => (isPaused = true),
    resume: () => (isPaused = false),
    settle(tag: number, multiple: boolean, positive: boolean) {
      for (const [each, number] of unacked) {
        if (multiple ? each > tag : each !== tag) continue
        unacked.delete(each)
        if (positive) expect(queues.full, 'only a confirmed message is acknowledged').toContain(number)
        else ready.push({ number, isRedelivered: true })
      }
      ready.sort((one, other) => one.number - other.number)
    },
  }
  const publish = (writer: ByteWriter, _max: number, body: Buffer): boolean => {
    writer.bytes(Buffer.concat([Buffer.alloc(13), Buffer.from([1, 120, 0]), body])) // The exchange `x`, and an empty key.
    return true
  }
  const tally = new Tally()
  tally.samples.isDue = () => false
  const memory = { lease: () => ({ resize() {}, release() {} }), isFull: () => false }
  const options = { ackMode: 'on-confirm', prefetch, memory, timers: time, clock: time, tally, publisher: { publish } }
  new Carrier({ ...options, source, destination: { ...end, out } } as never)
  const [destination, from] = owners

  /** The source's deliveries are on their way while the destination answers. */
  let inTransit: { tag: number; number: number; isRedelivered: boolean }[] = []
  const step = (): void => {
    for (const { tag, number, isRedelivered } of isPaused ? [] : inTransit) {
      source.isRedelivered = isRedelivered
      from.delivered(tag, Buffer.of(number), 0, 0, 0, 0)
    }
    if (!isPaused) inTransit = []
    from.turnEnded()

    const published = Buffer.from(out.view())
    out.reset()
    for (let at = 16; at < published.length; at += 17) {
      const fits = queues.full.length < queues.space
      queues.other.push(published[at])
      if (fits) queues.full.push(published[at])
      destination.settled(++lastNumber, false, fits)
      for (const message of ready.splice(0, fits ? prefetch - unacked.size : 0)) send(message)
    }
    destination.turnEnded()
    for (const message of ready.splice(0, prefetch - unacked.size)) send(message)
    time.advance(10)
  }
  const send = (message: (typeof ready)[number]): void => {
    unacked.set(++lastTag, message.number)
    inTransit.push({ tag: lastTag, ...message })
  }
  const pass = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += 10) step()
  }
  return { queues, unacked, pass }
}

test('a queue that was full gets the messages of its exchange in order, and the other queue few twice (SHOVEL-15)', () => {
  const { queues, unacked, pass } = toFanout(200, 20)
  const all = Array.from({ length: 200 }, (_, number) => number)
  queues.space = 5
  pass(2_000)
  expect(queues.other.length, 'the first window, and a few probes').toBeLessThan(20 + 6)

  queues.space = Number.POSITIVE_INFINITY
  pass(5_000)
  expect(queues.full).toEqual(all)
  expect(queues.other.length - all.length, 'duplicates').toBeLessThan(20)
  expect(unacked.size).toBe(0)
})

test('a queue with a slow consumer gets each message of its exchange once and in order (SHOVEL-15)', () => {
  const { queues, unacked, pass } = toFanout(200, 20)
  for (; queues.space < 210; queues.space += 7) pass(130)
  pass(5_000)
  expect(queues.full).toEqual(Array.from({ length: 200 }, (_, number) => number))
  expect(unacked.size).toBe(0)
})
