import { Scheduler, SILENT_LOG, SLICE_UNITS, WorkSource } from '@warren/kernel'
import { NODE_TIMERS } from '@warren/platform'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Fence } from './fence.ts'

const CONNECTION = { destroy() {} }

let nowMs: number
let wallMs: number
let verdicts: boolean[]
let mayServe: boolean
let scheduler: Scheduler
let fence: Fence

beforeEach(() => {
  vi.useFakeTimers()
  nowMs = 0
  wallMs = 0
  verdicts = []
  mayServe = true
  scheduler = new Scheduler(NODE_TIMERS)
  fence = new Fence({
    clock: { nowMs: () => nowMs, wallMs: () => wallMs },
    staleMs: () => 1000,
    verify: async () => verdicts.shift() ?? true,
    mayServe: () => mayServe,
    scheduler,
    timers: NODE_TIMERS,
    log: SILENT_LOG,
  })
})
afterEach(() => {
  fence.stop()
  vi.useRealTimers()
})

/** The loop turns: timers run, and the clocks with them. */
async function pass(ms: number): Promise<void> {
  for (let i = 0; i < ms; i += 25) {
    nowMs += 25
    wallMs += 25
    await vi.advanceTimersByTimeAsync(25)
  }
}

test('is open as long as the loop turns', async () => {
  await pass(5000)
  expect(fence.isShut).toBe(false)
})

test.each([
  ['monotonic', () => (nowMs += 1500)],
  ['wall', () => (wallMs += 1500)],
])('is shut by a gap of the %s clock before any timer has run, until the cluster was asked', async (_name, sleep) => {
  await pass(500)
  verdicts = [false, true]
  sleep()
  expect(fence.isShut).toBe(true)
  const order: string[] = []
  fence.wait(
    CONNECTION,
    () => order.push('first'),
    () => order.push('dropped'),
  )
  fence.wait(
    CONNECTION,
    () => order.push('second'),
    () => order.push('dropped'),
  )
  await pass(100)
  expect(order).toEqual([])
  await pass(300)
  expect(order).toEqual(['first', 'second'])
  expect(fence.isShut).toBe(false)
})

test('what is answered while it opens goes behind what waited before', async () => {
  const sent: string[] = []
  const send = (text: string): void => {
    if (!fence.isShut) sent.push(text)
    else
      fence.wait(
        CONNECTION,
        () => sent.push(text),
        () => undefined,
      )
  }
  nowMs += 1500
  expect(fence.isShut).toBe(true)
  fence.wait(
    CONNECTION,
    () => send('answer'),
    () => undefined,
  )
  send('delivery')
  await pass(25)
  send('next')
  expect(sent).toEqual(['delivery', 'answer', 'next'])
})

test('drops what waits when the application stops', async () => {
  verdicts = [false, false, false, false]
  nowMs += 1500
  expect(fence.isShut).toBe(true)
  const order: string[] = []
  fence.wait(
    { destroy: () => order.push('destroyed') },
    () => order.push('went'),
    () => order.push('dropped'),
  )
  fence.stop()
  expect(order.splice(0)).toEqual(['destroyed', 'dropped']) // FENCE-1
  nowMs += 1500
  expect(fence.isShut).toBe(false)
  await pass(2000)
  expect(order).toEqual([])
})

test('an answer to what was asked before another gap does not open it', async () => {
  fence.stop()
  const answers: ((isWell: boolean) => void)[] = []
  const verify = () => new Promise<boolean>((answer) => answers.push(answer))
  fence = new Fence({
    clock: { nowMs: () => nowMs, wallMs: () => wallMs },
    staleMs: () => 1000,
    verify,
    mayServe: () => mayServe,
    scheduler,
    timers: NODE_TIMERS,
    log: SILENT_LOG,
  })
  nowMs += 1500
  expect(fence.isShut).toBe(true)
  const order: string[] = []
  fence.wait(
    CONNECTION,
    () => order.push('went'),
    () => order.push('dropped'),
  )
  nowMs += 60_000 // Frozen again, with the answer in the socket.
  answers[0]?.(true)
  await pass(50)
  expect(order).toEqual([])
  answers[1]?.(true)
  await pass(50)
  expect(order).toEqual(['went'])
})

test('requests wait while the node may not serve, in order; what is sent does not', async () => {
  const order: string[] = []
  const receive = (text: string): void => {
    if (!fence.holdsInput) order.push(text)
    else
      fence.waitWithInput(
        () => order.push(text),
        () => order.push('dropped'),
      )
  }
  receive('before')
  mayServe = false
  receive('first')
  expect(fence.isShut).toBe(false)
  await pass(100)
  mayServe = true
  receive('second')
  expect(order).toEqual(['before'])
  await pass(50)
  expect(order).toEqual(['before', 'first', 'second'])
  receive('next')
  expect(order.at(-1)).toBe('next')
})

test('requests wait for both: that the cluster was asked, and that the node may serve', async () => {
  const order: string[] = []
  verdicts = [false, true]
  nowMs += 1500
  expect(fence.holdsInput).toBe(true)
  mayServe = false
  fence.waitWithInput(
    () => order.push('went'),
    () => order.push('dropped'),
  )
  await pass(500)
  expect(fence.isShut).toBe(false)
  expect(order).toEqual([])
  mayServe = true
  await pass(50)
  expect(order).toEqual(['went'])
})

test('requests are dropped when clients are sent away, and their farewells are heard', () => {
  const order: string[] = []
  mayServe = false
  fence.waitWithInput(
    () => order.push('went'),
    () => order.push('dropped'),
  )
  mayServe = true
  fence.dropAll()
  expect(order).toEqual(['dropped'])
  expect(fence.holdsInput).toBe(false)
})

/** Holds one chunk of each of 100 connections, each a slice of work, and lets the release begin. */
function beginLongRelease() {
  const received: number[] = []
  const dropped: number[] = []
  mayServe = false
  for (let i = 0; i < 100; i += 1) {
    const source = new WorkSource('connection', `client ${i}`)
    const receive = (): void => {
      scheduler.beginInput(source)
      scheduler.charge(SLICE_UNITS)
      received.push(i)
      scheduler.endInput(source)
    }
    fence.waitWithInput(receive, () => dropped.push(i))
  }

  mayServe = true
  while (received.length === 0) vi.advanceTimersToNextTimer()
  return { received, dropped }
}

test('FENCE-2: the input of many connections is released in order, a few slices in each turn', async () => {
  const turnUnits: number[] = []
  scheduler.onTurnEnd = (units) => turnUnits.push(units)
  const { received } = beginLongRelease()
  expect(fence.holdsInput, 'other connections are read meanwhile').toBe(false)
  await pass(500)
  expect(received).toEqual(Array.from({ length: 100 }, (_, i) => i))
  expect(Math.max(...turnUnits)).toBeLessThanOrEqual(5 * SLICE_UNITS)
})

test.each(['stall', 'lost leader'])('a release is interrupted by a %s, and continues afterwards', async (cause) => {
  const { received } = beginLongRelease()
  const count = received.length
  verdicts = [false]
  if (cause === 'stall') nowMs += 1500
  else mayServe = false
  await pass(100)
  expect(count).toBeLessThan(100)
  expect(received).toHaveLength(count)
  mayServe = true
  await pass(500)
  expect(received).toHaveLength(100)
})

test('input that a release has not reached is dropped when clients are disconnected', async () => {
  const { received, dropped } = beginLongRelease()
  fence.dropAll()
  await pass(500)
  expect(dropped).toContain(99)
  expect(received.length + dropped.length).toBe(100)
})
