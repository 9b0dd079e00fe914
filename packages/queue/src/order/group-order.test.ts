import { type LogIndex, NO_TTL, type Position } from '@warren/kernel'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { QueueConsumer } from '../consumers/consumer-groups.ts'
import { NO_RULES, type QueueRules } from '../lifecycle/queue-rules.ts'
import type { MachineOutcome } from '../queue-host.ts'
import { QueueMachine } from '../queue-machine.ts'
import { SORTED_MAX } from './group-order.ts'

interface Taker {
  readonly name: string
  credit: number
  hasCredit(): boolean
  availableCredit(): number
}
interface Request {
  readonly sink: Taker
  readonly noAck: boolean
  readonly exclusive: boolean
  readonly priority: number
}

/** A message's position is its group; contents of `away` groups are away. */
class GroupedQueue {
  readonly log: string[] = []
  readonly away = new Set<number>()
  /** By index: who has it. */
  readonly held = new Map<number, QueueConsumer<Request>>()
  readonly machine: QueueMachine<Request>
  nowMs = 0

  constructor() {
    this.machine = new QueueMachine<Request>({
      singleActiveConsumer: false,
      groupOf: (position) => position,
      contents: { hasPagedOut: true, isInMemory: (position) => !this.away.has(position) },
      host: {
        deliver: (consumer, index, position) => {
          consumer.sink.credit -= 1
          this.log.push(`${consumer.sink.name}${index}`)
          if (!consumer.noAck) this.held.set(index, consumer)
          expect(this.away.has(position)).toBe(false)
        },
        gone: () => {},
        returned: () => {},
      },
    })
  }

  publish(...groups: readonly number[]): void {
    for (const group of groups) this.machine.enqueue(group as Position, 1, 0, 0, NO_TTL, this.nowMs)
  }

  consume(name: string, credit: number, noAck = false): QueueConsumer<Request> {
    const sink = { name, credit, hasCredit: () => sink.credit > 0, availableCredit: () => sink.credit }
    const added = this.machine.addConsumer({ sink, noAck, exclusive: false, priority: 0 })
    if (!added.ok) throw new Error(added.error)
    return added.value
  }

  settle(index: number, outcome: MachineOutcome = 'ack'): void {
    if (!this.machine.settle(index as LogIndex, outcome, this.nowMs)) return
    const consumer = this.held.get(index)
    this.held.delete(index)
    if (consumer === undefined) return
    consumer.sink.credit += 1
    this.machine.creditAvailable(consumer)
  }

  /** What has been handed out since. */
  pump(): string {
    this.log.length = 0
    this.machine.pump(1000, this.nowMs)
    return this.log.join(' ')
  }
}

test('a group is at one consumer, others go on in parallel, and messages of none go anywhere (ORDER-1)', () => {
  const queue = new GroupedQueue()
  queue.consume('a', 2)
  queue.consume('b', 2)
  queue.publish(7, 7, 8, 7, 8, 0, 0)
  expect(queue.pump()).toBe('a1 a2 b3 b5')
  queue.settle(3)
  expect(queue.pump()).toBe('b6')
  for (const index of [1, 2, 5]) queue.settle(index)
  expect(queue.pump()).toBe('a4 b7')
  expect([queue.machine.groups?.groupCount, queue.machine.readyCount]).toEqual([1, 0])
})

test('what comes back comes before the rest of its group, to whoever has the group (ORDER-2)', () => {
  const queue = new GroupedQueue()
  queue.consume('a', 1)
  queue.consume('b', 1)
  queue.publish(7, 7, 7)
  expect(queue.pump()).toBe('a1')
  queue.settle(1, 'release')
  expect(queue.pump()).toMatch(/^[ab]1$/)
  queue.settle(1)
  expect(queue.pump()).toMatch(/^[ab]2$/)
})

test('a group whose message rests waits for it (ORDER-3)', () => {
  const queue = new GroupedQueue()
  const retryDelays = { type: 'all', firstMs: 10, longestMs: 10, multiplier: undefined } as const
  queue.machine.applyRules({ ...NO_RULES, returnsMax: 5, retryDelays })
  queue.consume('a', 5)
  queue.publish(7, 8)
  queue.pump()
  queue.settle(1, 'requeue')
  queue.publish(7, 8)
  expect(queue.pump()).toBe('a4')
  queue.nowMs = 10
  expect(queue.pump()).toBe('a1 a3')
})

test('the room that a resting message leaves is for another group of that consumer', () => {
  const queue = new GroupedQueue()
  const retryDelays = { type: 'all', firstMs: 10, longestMs: 10, multiplier: undefined } as const
  queue.machine.applyRules({ ...NO_RULES, returnsMax: 5, retryDelays })
  queue.consume('a', 2)
  queue.publish(7, 8, 7, 8)
  expect(queue.pump()).toBe('a1 a2')
  queue.settle(1, 'requeue')
  expect(queue.pump()).toBe('a4')
})

test('a consumer that goes leaves its groups to others once what it has is back', () => {
  const queue = new GroupedQueue()
  const first = queue.consume('a', 1)
  queue.publish(7, 7)
  queue.pump()
  queue.consume('b', 5)
  queue.machine.removeConsumer(first)
  expect(queue.pump()).toBe('')
  queue.settle(1, 'requeue')
  expect(queue.pump()).toBe('b1 b2')
})

test('what was only in the log is looked at when it is here, and in its order', () => {
  const queue = new GroupedQueue()
  queue.away.add(8)
  for (const [at, group] of [7, 8, 7, 8].entries()) queue.machine.adopt((at + 1) as LogIndex, group as Position, 0)
  queue.consume('a', 1)
  queue.consume('b', 5)
  expect(queue.pump()).toBe('a1')
  expect(queue.machine.isFirstPagedOut).toBe(true)
  queue.away.clear()
  queue.publish(7)
  expect(queue.pump()).toBe('b2 b4')
  queue.settle(1)
  expect(queue.pump()).toMatch(/^(a3|b3 b5)$/)
})

test('contents that nobody may have are not asked for', () => {
  const queue = new GroupedQueue()
  queue.consume('a', 1)
  queue.publish(7, 7)
  queue.pump()
  queue.consume('b', 1)
  queue.away.add(7)
  expect([queue.pump(), queue.machine.isFirstPagedOut]).toEqual(['', false])
  queue.settle(1)
  expect([queue.pump(), queue.machine.isFirstPagedOut]).toEqual(['', true])
})

test('a slow consumer of a group holds up nobody, however much waits behind it', () => {
  const queue = new GroupedQueue()
  queue.consume('a', 1)
  queue.publish(7)
  queue.pump()
  queue.publish(...Array.from({ length: 100_000 }, () => 7))
  queue.consume('b', 1)
  let handedOut = 0
  for (let index = 100_002; index < 120_000; index += 1) {
    queue.publish(8)
    handedOut += queue.pump() === `b${index}` ? 1 : 0
    queue.settle(index)
  }
  expect(handedOut).toBe(19_998)
})

const group = fc.nat(3)
const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('publish' as const), group, ttlMs: fc.nat(20) }) },
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('pump' as const) }) },
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant('settle' as const),
      at: fc.nat(9),
      outcome: fc.constantFrom<MachineOutcome>('ack', 'ack', 'discard', 'requeue', 'release', 'return'),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('consume' as const), credit: fc.integer({ min: 1, max: 4 }) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('cancel' as const), at: fc.nat(3) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('get' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('pull' as const), index: fc.integer({ min: 1, max: 40 }) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('purge' as const) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('wait' as const), ms: fc.nat(8) }) },
)

const RULES: QueueRules = {
  ...NO_RULES,
  returnsMax: 3,
  retryDelays: { type: 'failed', firstMs: 3, longestMs: 9, multiplier: undefined },
}

/** Who has what, as its consumers know it; and what is ready, as the queue says. */
function check(queue: GroupedQueue, groups: readonly number[], taken: ReadonlySet<number>): void {
  const { machine, held } = queue
  const holders = new Map<number, QueueConsumer<Request> | undefined>()
  for (const [index, consumer] of held) {
    const key = groups[index - 1] as number
    if (key !== 0) expect(holders.get(key) ?? consumer, `group ${key} is at two consumers`).toBe(consumer)
    holders.set(key, consumer)
  }
  // Whoever has credit left could be given nothing.
  const withCredit = machine.consumers().filter(({ sink }) => sink.hasCredit())
  const seen = new Set<number>()
  for (let index = 1; index <= groups.length; index += 1) {
    const key = groups[index - 1] as number
    const state = machine.stored.peek(index as LogIndex)?.state
    if (state === undefined || state === 'leaving' || (key !== 0 && seen.has(key))) continue
    const isOut = [...held.keys(), ...taken].some((other) => groups[other - 1] === key)
    const isPaused = groups.some(
      (other, at) => other === key && machine.stored.peek((at + 1) as LogIndex)?.state === 'delayed',
    )
    if (state !== 'ready') continue
    seen.add(key)
    const isClosed = key !== 0 && (isPaused || [...taken].some((other) => groups[other - 1] === key))
    if (isClosed) continue
    const takers = key === 0 || !isOut ? withCredit : withCredit.filter((consumer) => consumer === holders.get(key))
    expect(takers.length, `${index} of group ${key} waits, and could be taken`).toBe(0)
  }
}

test('a group is never at two consumers, and nothing waits that somebody may have', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 120 }), (steps) => {
      const queue = new GroupedQueue()
      queue.machine.applyRules(RULES)
      const groups: number[] = []
      const taken = new Set<number>()
      const consumers: QueueConsumer<Request>[] = []
      for (const each of steps) {
        if (each.kind === 'publish') {
          groups.push(each.group)
          const ttlMs = each.ttlMs < 10 ? NO_TTL : each.ttlMs
          queue.machine.enqueue(each.group as Position, 1, 0, 0, ttlMs, queue.nowMs)
        } else if (each.kind === 'settle') {
          const index = [...queue.held.keys(), ...taken][each.at]
          if (index === undefined) continue
          taken.delete(index)
          queue.settle(index, each.outcome)
        } else if (each.kind === 'consume') consumers.push(queue.consume(String(consumers.length), each.credit))
        else if (each.kind === 'cancel') {
          const consumer = consumers[each.at]
          if (consumer !== undefined) queue.machine.removeConsumer(consumer)
        } else if (each.kind === 'get') {
          if (queue.machine.get(queue.nowMs)) taken.add(queue.machine.gotIndex)
        } else if (each.kind === 'pull') {
          if (queue.machine.pull(each.index as LogIndex)) taken.add(each.index)
        } else if (each.kind === 'purge') queue.machine.purge()
        else if (each.kind === 'wait') queue.nowMs += each.ms
        else {
          queue.pump()
          check(queue, groups, taken)
        }
      }
      for (const index of [...queue.held.keys(), ...taken]) queue.settle(index)
      queue.machine.purge()
      expect([queue.machine.groups?.groupCount, queue.machine.readyCount]).toEqual([0, 0])
    }),
    { numRuns: Number(process.env['RUNS'] ?? 300) },
  )
})

test('a backlog that gets groups is looked at a part at a time, as far as somebody might take any', () => {
  const queue = new GroupedQueue()
  const { machine } = queue
  machine.reorder({ singleActiveConsumer: false }, () => 0)
  const last = 3 * SORTED_MAX + 2
  for (let i = 1; i < last; i += 1) queue.publish(1)
  queue.publish(2)
  const first = queue.consume('a', 2)
  expect(queue.pump()).toBe('a1 a2')
  queue.settle(1, 'requeue')
  first.sink.credit = 0

  let looks = 0
  const groupOf = (position: number): number => {
    looks += 1
    return position
  }
  machine.reorder({ singleActiveConsumer: false, groupOf }, () => 0)
  expect(looks).toBe(SORTED_MAX + 1)
  queue.consume('b', 1)
  queue.log.length = 0
  const goesOn = [1, 2, 3].map(() => machine.pump(1000, 0))
  expect([goesOn, queue.log, looks]).toEqual([[true, true, false], [`b${last}`], last])

  queue.settle(2)
  expect(queue.pump()).toBe('a1')
  machine.reorder({ singleActiveConsumer: false }, () => 0)
  queue.settle(1)
  queue.settle(last)
  expect([queue.pump().replace(/[ab]/g, ''), machine.readyCount]).toEqual(['3 4', last - 5])
})
