import { describe, expect, test } from 'vitest'
import { ClockSteps } from '../world/clock-steps.ts'
import { Disturbances } from './disturbances.ts'
import { OrderChecker, Subscription } from './order-checker.ts'

/**
 * A consumer on node a requeues a message at 1,000 ms, and one on node b receives it at 2,000 ms. Returns the violations.
 * `event` is a time, a method of `Disturbances` and its arguments.
 */
function violationsOf({ settings, faults = 'crashes', hasAllReplicas = true, isSlow = true, event }) {
  const violations = []
  const world = { nowMs: 0, clockSteps: new ClockSteps(), fail: (text) => violations.push(text.split(':')[0]) }
  const disturbances = new Disturbances(world, faults, undefined, { mayDelay: () => isSlow })
  const checker = new OrderChecker(world, disturbances, () => hasAllReplicas)
  const plan = { name: 'q', type: 'classic', ordering: 'none', ...settings }
  const consumerOn = (node) => new Subscription({ tag: node, node, queue: 'q', plan, prefetch: 0, sinceMs: 0 })
  const publish = { name: 'm', atMs: 200, message: { queue: plan, priority: 0 } }
  const delivery = { subscription: consumerOn('a'), publish, headers: [], isRedelivered: false, atMs: 1_000 }
  const [eventMs, method, ...values] = event

  const steps = [
    [eventMs, () => disturbances[method](...values)],
    [1_000, () => checker.delivered(delivery)],
    [1_000, () => checker.settled(delivery, 'requeue')],
    [2_000, () => checker.delivered({ ...delivery, subscription: consumerOn('b'), isRedelivered: true, atMs: 2_000 })],
  ]
  for (const [atMs, step] of steps.sort(([first], [second]) => first - second)) {
    world.nowMs = atMs
    step()
  }
  return violations
}

describe.each([
  ['SIM-ORDER-5', { retryDelayMs: 5_000 }],
  ['SIM-ORDER-9', { deliveryLimit: 0 }],
])('%s', (rule, settings) => {
  test.each([
    ['a leader change that precedes the delivery', 'crashes', [500, 'leaderChanged', 'q']],
    ['a leader change that follows a replicated requeue', 'crashes', [1_500, 'leaderChanged', 'q']],
    ['the crash of another node', 'crashes', [1_010, 'nodeEnded', 'c']],
    ['a leader change that precedes the publish', 'all-faults', [100, 'leaderChanged', 'q']],
    ['a broken lane between other nodes', 'all-faults', [1_010, 'laneBroke', 'c', 'd']],
  ])('applies after %s (%s)', (_, faults, event) => {
    expect(violationsOf({ settings, faults, event })).toEqual([rule])
  })

  test('applies across a leader change in a run with all faults, unless a node is slow', () => {
    const event = [1_500, 'leaderChanged', 'q']
    expect(violationsOf({ settings, faults: 'all-faults', isSlow: false, event })).toEqual([rule])
  })

  test.each([
    ['the leader changes just after it', 'crashes', [1_010, 'leaderChanged', 'q']],
    ['its node crashes just after it', 'crashes', [1_010, 'nodeEnded', 'a']],
    ['a slow mirror may have become the leader', 'all-faults', [1_500, 'leaderChanged', 'q']],
    ['a node still knows the previous leader', 'all-faults', [1_010, 'leaderChanging', 'q']],
    ['its node has not noticed a broken lane', 'all-faults', [1_010, 'laneBroke', 'c', 'a']],
    ['the requeued delivery may be stale', 'all-faults', [500, 'nodeUnreachable', 'a']],
    ['the next delivery may be stale', 'all-faults', [500, 'nodeUnreachable', 'b']],
  ])('exempts a requeue if %s (%s)', (_, faults, event) => {
    expect(violationsOf({ settings, faults, event })).toEqual([])
  })
})

test('a requeue that a mirror could not store counts only under the same leader', () => {
  const options = { settings: { deliveryLimit: 0 }, hasAllReplicas: false }
  expect(violationsOf({ ...options, event: [500, 'leaderChanged', 'q'] })).toEqual(['SIM-ORDER-9'])
  expect(violationsOf({ ...options, event: [1_500, 'leaderChanged', 'q'] })).toEqual([])
})

/** Two messages are published at 1,000 ms, and the dead-letter target delivers them in reverse order. */
function deadLetterViolationsOf([eventMs, method, ...values]) {
  const violations = []
  const world = { nowMs: eventMs, clockSteps: new ClockSteps(), fail: (text) => violations.push(text.split(':')[0]) }
  const disturbances = new Disturbances(world, 'all-faults')
  disturbances.converted.add('target') // A conversion alone must exempt nothing.
  disturbances[method](...values)

  const checker = new OrderChecker(world, disturbances, () => true)
  const target = { name: 'target', type: 'classic', ordering: 'none' }
  const source = { ...target, name: 'source', deadLetter: { target } }
  const subscription = new Subscription({ tag: 'a', node: 'a', queue: 'target', plan: target, prefetch: 0, sinceMs: 0 })
  const message = { queue: source, priority: 0, inheritedHeaders: [] }
  world.nowMs = 2_000
  for (const sequence of [2, 1]) {
    const publish = { name: `m${sequence}`, sequence, atMs: 1_000, confirmedMs: 1_010, message }
    checker.delivered({ subscription, publish, headers: [], isRedelivered: false, atMs: 2_000 })
  }
  return violations
}

describe('SIM-ORDER-7', () => {
  test.each([
    ['a crash precedes the publish', [500, 'nodeEnded', 'c']],
    ['the target was unable to form its group only before the publish', [500, 'unableToForm', 'target']],
    ['the source cannot form its group', [1_500, 'unableToForm', 'source']],
    ['another queue changes its leader', [1_500, 'leaderChanged', 'other']],
  ])('applies if %s', (_, event) => {
    expect(deadLetterViolationsOf(event)).toEqual(['SIM-ORDER-7'])
  })

  test.each([
    ['a node crashes', [1_500, 'nodeEnded', 'c']],
    ['the source changes its leader', [1_500, 'leaderChanged', 'source']],
    ['the target changes its leader', [1_500, 'leaderChanged', 'target']],
    ['the target cannot form its group', [1_500, 'unableToForm', 'target']],
  ])('exempts a published message if %s', (_, event) => {
    expect(deadLetterViolationsOf(event)).toEqual([])
  })
})
