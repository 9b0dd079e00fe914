import { present } from '@warren/kernel'
import { expect, test } from 'vitest'
import { ConsumerRoster } from './consumer-roster.ts'

const COUNT = 2_000
/** Distinct priorities in no order. */
const PRIORITIES = Array.from({ length: COUNT }, (_, at) => (at * 7_919) % COUNT)
const DESCENDING = PRIORITIES.toSorted((one, other) => other - one)

/** Each consumer has credit for one message. `steps` counts the reads of the consumers' and their groups' fields. */
function fill(isSingleActive: boolean, priorities = PRIORITIES) {
  const roster = new ConsumerRoster(isSingleActive, false)
  const cost = { steps: 0 }
  const counted = (object: object, priority: number) =>
    Object.defineProperty(object, 'priority', {
      get() {
        cost.steps += 1
        return priority
      },
    })
  const consumers = priorities.map((priority) => {
    const sink = { credit: 1, hasCredit: () => sink.credit > 0, availableCredit: () => sink.credit }
    const request = counted({ sink, noAck: false, exclusive: false }, priority)
    const added = roster.add(request as never)
    const consumer = present(added.ok ? added.value : undefined)
    counted(consumer, priority)
    if (consumer.group !== undefined) counted(consumer.group, priority)
    return consumer
  })
  return { roster, consumers, cost }
}

test('consumers with distinct priorities are served highest first, at a logarithmic cost each', () => {
  const { roster, consumers, cost } = fill(false)
  const served: number[] = []
  for (let next = roster.groups.pick(); next !== undefined; next = roster.groups.pick()) {
    served.push(next.priority)
    next.sink.credit = 0
  }
  expect(served).toEqual(DESCENDING)

  for (const consumer of consumers) {
    consumer.sink.credit = 1
    roster.groups.wake(consumer)
  }
  expect(roster.groups.totalCredit(COUNT + 1)).toBe(COUNT)
  for (const consumer of consumers) roster.remove(consumer)
  expect(roster.groups.hasCandidate).toBe(false)
  expect(cost.steps).toBeLessThan(300 * COUNT)
})

test.each([
  ['by priority', PRIORITIES],
  ['in the order of registration', PRIORITIES.map(() => 0)],
])('single active consumers succeed each other %s, at a logarithmic cost each', (_, priorities) => {
  const { roster, consumers, cost } = fill(true, priorities)
  const active: number[] = []
  for (let next = roster.groups.pick(); next !== undefined; next = roster.groups.pick()) {
    active.push(next.serial)
    roster.remove(next)
  }
  expect(cost.steps).toBeLessThan(300 * COUNT)

  const [first, ...others] = consumers
  const successors = others.toSorted((one, other) => other.priority - one.priority)
  expect(active).toEqual([first, ...successors].map(({ serial }) => serial))
})

test('a sum of credit asks no further consumer once it has reached its cap', () => {
  const { roster, consumers } = fill(false, [1, 1, 0])
  for (const { sink } of consumers.slice(1)) sink.hasCredit = () => expect.fail('the cap was reached')

  expect(roster.groups.totalCredit(1)).toBe(1)
})
