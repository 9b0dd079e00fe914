import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { STICKY_MAX } from '../order/group-order.ts'
import { NORMAL_PRIORITY_MAX } from '../order/quorum-order.ts'
import { QueueMachine } from '../queue-machine.ts'
import { PASSED_MAX, SCAN_BUDGET } from './selective-dispatch.ts'

const RULES = { ttlMs: Infinity, messagesMax: Infinity, bytesMax: Infinity, isRefusing: false, isDeadLettering: false }

/** A message's position equals its index. */
function open(order = {}, rules = {}) {
  const pagedOut = new Set()
  const contents = {
    get hasPagedOut() {
      return pagedOut.size > 0
    },
    isInMemory: (position) => !pagedOut.has(position),
  }
  const host = { deliver: ({ sink }, index) => sink.take(index), gone: () => {}, returned: () => {} }
  const machine = new QueueMachine({ host, contents, singleActiveConsumer: false, ...order })
  machine.applyRules({ ...RULES, ...rules })
  const selectorOf = (accepts) => ({
    cost: 1,
    calls: 0,
    matches(position) {
      if (pagedOut.has(position)) throw new Error('the message is paged out')
      this.calls += 1
      return accepts(position)
    },
  })
  const consume = (accepts, credit = Infinity, priority = 0) => {
    const selector = typeof accepts === 'function' ? selectorOf(accepts) : accepts
    const sink = {
      got: [],
      selector,
      hasCredit: () => credit > 0,
      availableCredit: () => credit,
      take(index) {
        credit -= 1
        sink.got.push(index)
      },
      grant(more) {
        credit += more
        machine.creditAvailable(sink.consumer)
      },
    }
    sink.consumer = machine.addConsumer({ sink, noAck: false, exclusive: false, priority, selector }).value
    return sink
  }
  const publish = (count, priority = 0, ttlMs = undefined) => {
    for (let left = count; left > 0; left -= 1) machine.enqueue(machine.nextIndex, 1, 0, priority, ttlMs)
  }
  const turn = (nowMs = 0) => {
    machine.selective?.renewBudget()
    return machine.pump(4096, nowMs) || machine.selective?.isUnfinished === true
  }
  const settle = (nowMs = 0) => {
    while (turn(nowMs));
  }
  return { machine, pagedOut, consume, publish, turn, settle }
}

const isEven = (index) => index % 2 === 0

describe.each([
  ['arrival', {}],
  ['priority', { priorityMax: 3 }],
  ['quorum', { isQuorum: true }],
])('in %s order', (_name, order) => {
  test('SELECT-2, SELECT-3: a long backlog is examined once, a slice per turn', () => {
    const { machine, consume, publish, turn, settle } = open(order)
    publish(100_000)
    const sink = consume((index) => index % 10_000 === 0, 1)
    turn()
    expect(sink.selector.calls).toBeLessThanOrEqual(SCAN_BUDGET)
    for (let round = 0; round < 12; round += 1) {
      settle()
      sink.grant(1)
    }
    expect(sink.got).toHaveLength(10)
    expect(sink.selector.calls).toBe(100_000)
    settle()
    expect(machine.canPump).toBe(false)
  })

  test('SELECT-1: a requeued message is found again, also behind more requeues than a search remembers', () => {
    const { machine, consume, publish, settle } = open(order)
    publish(10_000)
    const plain = consume(undefined)
    settle()
    machine.removeConsumer(plain.consumer)
    publish(1)
    const even = consume(isEven)
    settle()
    machine.settle(9_998, 'requeue', 0)
    expect(machine.canPump).toBe(true)
    settle()
    expect(even.got).toEqual([9_998])
    for (const range of [plain.got.slice(7_000, 9_997), plain.got.slice(0, 7_000)]) {
      even.got.length = 0
      for (const index of range.toReversed()) machine.settle(index, 'requeue', 0)
      settle()
      expect(even.got).toEqual(range.filter(isEven))
    }
  })

  test('SELECT-1, QUEUE-2: a requeued message does not overtake the older ones that another selector had skipped', () => {
    const { machine, consume, publish, settle } = open(order)
    publish(4)
    const first = consume(isEven)
    settle()
    machine.removeConsumer(first.consumer)
    for (const index of first.got) machine.settle(index, 'requeue', 0)
    const successor = consume(() => true)
    settle()
    expect(successor.got).toEqual([1, 2, 3, 4])
  })

  test('SELECT-1: every consumer takes its first match, and none that has credit leaves a match behind', async () => {
    const step = fc.tuple(fc.nat(5), fc.nat(1_000))
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 120, size: 'max' }), (steps) => {
        const { machine, consume, publish, settle } = open(order)
        const [ready, unacked, priorities, sinks] = [new Set(), [], [0], []]
        const rank = (index) => index - (order.priorityMax === undefined ? 0 : Math.min(priorities[index], 3) * 1e6)
        const add = (modulus) => {
          const accepts = (index) => index % modulus === 0
          const sink = Object.assign(consume(modulus === 1 ? undefined : accepts, 0), { accepts })
          const { take } = sink
          sink.take = (index) => {
            const matches = [...ready].filter(accepts).sort((one, other) => rank(one) - rank(other))
            const hasTwoPriorities = order.isQuorum && priorities.some((priority) => priority > NORMAL_PRIORITY_MAX)
            expect(hasTwoPriorities ? matches : matches.slice(0, 1)).toContain(index)
            ready.delete(index)
            unacked.push(index)
            take(index)
          }
          sinks.push(sink)
        }
        for (const [kind, number] of steps) {
          if (kind === 0) add(1 + (number % 4))
          else if (kind === 1) sinks[number % sinks.length]?.grant(1 + (number % 3))
          else if (kind === 2 && unacked.length > 0) {
            const [index] = unacked.splice(number % unacked.length, 1)
            ready.add(index)
            machine.settle(index, 'requeue', 0)
          } else if (kind === 3 && sinks.length > 2) machine.removeConsumer(sinks.shift().consumer)
          else {
            ready.add(machine.nextIndex)
            priorities.push(number % 7)
            publish(1, number % 7)
          }
          if (number % 5 === 0) continue
          if (machine.canPump) settle()
          for (const sink of sinks) if (sink.hasCredit()) expect([...ready].filter(sink.accepts)).toEqual([])
        }
      }),
    )
  })
})

test('consumers with and without a selector take turns, and a higher consumer priority goes first', () => {
  const { consume, publish, settle } = open()
  const [all, plain] = [consume(() => true), consume(undefined)]
  publish(4)
  settle()
  expect([all.got, plain.got]).toEqual([
    [1, 3],
    [2, 4],
  ])
  const preferred = consume(isEven, Infinity, 5)
  publish(4)
  settle()
  expect(preferred.got).toEqual([6, 8])
})

test('a quorum queue gives a selector its requeued messages, and then two of high priority for each normal one', () => {
  const { machine, consume, publish, settle } = open({ isQuorum: true })
  publish(4)
  publish(10, 9)
  const first = consume((index) => index === 14)
  settle()
  machine.removeConsumer(first.consumer)
  machine.settle(14, 'requeue', 0)
  const even = consume(isEven)
  settle()
  expect(even.got).toEqual([14, 6, 2, 8, 10, 4, 12])
})

test('SELECT-1: a search in a quorum queue misses nothing when the first message of high priority arrives', () => {
  const { machine, consume, publish, settle } = open({ isQuorum: true })
  publish(6)
  const even = consume(isEven, 1)
  settle()
  machine.settle(2, 'requeue', 0)
  publish(2, 9)
  even.grant(10)
  settle()
  expect(even.got).toEqual([2, 2, 4, 8, 6])
})

test('SELECT-4: a search that never ends starves neither a plain consumer nor another selector', () => {
  const { consume, publish, turn } = open()
  publish(100_000)
  const sinks = Array.from({ length: 500 }, () => consume(() => false))
  const [even, plain] = [consume(isEven, 1), consume(undefined, 100)]
  for (let round = 0; round < 5; round += 1) turn()
  expect([even.got.length, plain.got.length]).toEqual([1, 100])
  expect(sinks.every(({ selector }) => selector.calls > 0)).toBe(true)
})

test('SELECT-5: a paged-out message is requested, and blocks only the consumers that have reached it', () => {
  const { machine, pagedOut, consume, publish, settle } = open()
  publish(6)
  pagedOut.add(4)
  const [even, plain] = [consume(isEven), consume(undefined, 0)]
  settle()
  plain.grant(2)
  settle()
  expect([even.got, plain.got, machine.selective.pagedOutPosition]).toEqual([[2], [1, 3], 4])
  expect(machine.selective.isBlocked(even.consumer)).toBe(true)
  pagedOut.clear()
  settle()
  expect(even.got).toEqual([2, 4, 6])
})

test('SELECT-5: a match beyond the watermark is withheld, and named to the host', () => {
  const { machine, consume, publish, settle } = open({ priorityMax: 3 })
  publish(5, 3)
  publish(5, 1)
  machine.reach.hold()
  const sink = consume((index) => index === 8, 7)
  settle()
  expect([sink.got, machine.withheldCount, machine.firstIndex, machine.firstPriority]).toEqual([[], 7, 8, 1])
  machine.reach.limitTo(8, 1)
  settle()
  expect([sink.got, machine.reach.reached(1), sink.selector.calls]).toEqual([[8], 8, 10])
})

test('only the selector of the single active consumer applies', () => {
  const { machine, consume, publish, settle } = open({ singleActiveConsumer: true })
  const [even, plain] = [consume(isEven), consume(undefined)]
  publish(3)
  settle()
  expect([even.got, plain.got]).toEqual([[2], []])
  machine.removeConsumer(even.consumer)
  settle()
  expect(plain.got).toEqual([1, 3])
})

test('a message that expires is not delivered, and one whose retry delay ends is', () => {
  const retryDelays = { type: 'all', firstMs: 100, longestMs: 100 }
  const { machine, consume, publish, settle } = open({}, { retryDelays, returnsMax: Infinity })
  publish(2, 0, 50)
  publish(2)
  settle()
  const even = consume(isEven)
  settle(60)
  machine.settle(4, 'requeue', 60)
  settle(100)
  expect(even.got).toEqual([4])
  settle(160)
  expect(even.got).toEqual([4, 4])
})

test('a search starts again in the new order after a reorder', () => {
  const { machine, consume, publish, settle } = open()
  publish(6)
  const even = consume(isEven, 1)
  settle()
  machine.reorder({ singleActiveConsumer: false, priorityMax: 9 }, (position) => position)
  even.grant(5)
  settle()
  expect(even.got).toEqual([2, 6, 4])
})

describe('with message groups', () => {
  test('SELECT-6: a consumer looks past a limited number of messages whose group another consumer holds', () => {
    const last = PASSED_MAX + 3
    const { consume, publish, settle } = open({ groupOf: (index) => (index === 2 || index === last ? index : 1) })
    const selector = { cost: 1, matches: () => true }
    const holder = consume(selector, 1)
    publish(last)
    settle()
    const other = consume(selector)
    settle()
    expect(other.got, 'the last message is too far behind').toEqual([2])
    holder.grant(2)
    settle()
    expect(other.got).toEqual([2, last])
  })

  test('ORDER-4: a message that no consumer selects does not block its group', () => {
    const { machine, consume, publish, settle } = open({ groupOf: () => 1 })
    const sink = consume((index) => index > 1, 0)
    publish(3_000)
    for (let index = 2; index <= 3_000; index += 1) {
      sink.grant(1)
      settle()
      machine.settle(index, 'ack', 0)
    }
    expect(sink.got).toHaveLength(2_999)
    machine.removeConsumer(sink.consumer)
    const next = consume(undefined)
    settle()
    expect(next.got).toEqual([1])
  })

  test('ORDER-5: a sticky group waits for its consumer until that one leaves, or the group is forgotten', () => {
    const { machine, consume, publish, settle } = open({
      groupOf: (index) => (index > 4 ? index : index % 2 || 2),
      hasStickyGroups: true,
    })
    const [first, second] = [consume(undefined, 1), consume(undefined, 1)]
    publish(4)
    settle()
    for (const index of [1, 2]) machine.settle(index, 'ack', 0)
    const third = consume(undefined)
    settle()
    expect([first.got, second.got, third.got]).toEqual([[1], [2], []])
    machine.removeConsumer(first.consumer)
    settle()
    expect(third.got).toEqual([3])
    publish(STICKY_MAX)
    settle()
    expect(third.got).toContain(4)
  })

  test('ORDER-4, ORDER-5, SELECT-6: a group is at one consumer, in order, and no available match is left', async () => {
    const step = fc.tuple(
      fc.constantFrom('publish', 'publish', 'consume', 'cancel', 'grant', 'grant', 'ack', 'ack', 'requeue', 'pageOut'),
      fc.nat(1_000),
    )
    const check = (hasStickyGroups, steps) => {
      const keyOf = (index) => (index * 7) % 4
      const { machine, pagedOut, consume, publish, turn } = open({ groupOf: keyOf, hasStickyGroups })
      const selectors = [
        undefined,
        { cost: 1, matches: (index) => index % 3 === 0 },
        { cost: 1, matches: (index) => index % 5 > 1 },
      ]
      const [ready, unacked, lastOf, sinks] = [new Set(), new Map(), new Map(), []]
      const isAvailable = (index, sink) => {
        const key = keyOf(index)
        if (sink.selector?.matches(index) === false) return false
        if (key === 0) return true
        const [, holder] = [...unacked].find(([other]) => keyOf(other) === key) ?? []
        if (holder !== undefined) return holder === sink
        const last = hasStickyGroups && sinks.includes(lastOf.get(key)) ? lastOf.get(key) : sink
        return last === sink || (last.selector !== undefined && last.selector !== sink.selector)
      }
      const firstFor = (sink) => Math.min(...[...ready].filter((index) => isAvailable(index, sink)))
      machine.deliverer = {
        deliver({ sink }, index) {
          expect(isAvailable(index, sink), `message ${index} is available`).toBe(true)
          if (sinks.some(({ selector }) => selector !== undefined)) expect(index).toBe(firstFor(sink))
          ready.delete(index)
          unacked.set(index, sink)
          lastOf.set(keyOf(index), sink)
          sink.take(index)
        },
      }

      for (const [action, number] of steps) {
        const sink = sinks[number % sinks.length]
        const held = [...unacked.keys()][number % unacked.size]
        if (action === 'publish' || action === 'pageOut') {
          if (action === 'pageOut') pagedOut.add(machine.nextIndex)
          for (let count = 0; count <= number % 4; count += 1) ready.add(machine.nextIndex + count)
          publish(1 + (number % 4))
        } else if (action === 'consume') sinks.push(consume(selectors[number % 3], number % 4))
        else if (action === 'grant') sink?.grant(1 + (number % 3))
        else if (action === 'cancel' && sink !== undefined) {
          machine.removeConsumer(sink.consumer)
          sinks.splice(sinks.indexOf(sink), 1)
        } else if (action !== 'cancel' && held !== undefined) {
          unacked.delete(held)
          if (action === 'requeue') ready.add(held)
          machine.settle(held, action, 0)
        }
        // Like the broker, pump only if the machine says that it may deliver.
        while (machine.canPump && turn());
        pagedOut.clear()
        while (machine.canPump && turn());
        for (const each of sinks) if (each.hasCredit()) expect(firstFor(each), 'nothing is left').toBe(Infinity)
      }
    }
    await fc.assert(fc.property(fc.boolean(), fc.array(step, { maxLength: 120, size: 'max' }), check), { numRuns: 150 })
  })
})
