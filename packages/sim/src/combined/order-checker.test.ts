import { expect, test } from 'vitest'
import { Disturbances } from './disturbances.ts'
import { OrderChecker, Subscription } from './order-checker.ts'

/** Requeues a message with a delivery limit of 0 at 1,000 ms. Returns the violations that its next delivery causes. */
function violationsOf({ leaderChangeMs, hasAllReplicas }) {
  const violations = []
  const world = { nowMs: 1_000, fail: (text) => violations.push(text.split(':')[0]) }
  const disturbances = new Disturbances(world, 'crashes', undefined, () => 0)
  const checker = new OrderChecker(world, disturbances, () => hasAllReplicas)
  const plan = { name: 'q', type: 'classic', ordering: 'none', deliveryLimit: 0 }
  const subscription = new Subscription({ tag: 'c', node: 'a', queue: 'q', plan, prefetch: 0, sinceMs: 0 })
  const publish = { name: 'm', atMs: 0, message: { queue: plan, priority: 0 } }
  const delivery = { subscription, publish, headers: [], isRedelivered: false, atMs: 1_000 }

  checker.delivered(delivery)
  checker.settled(delivery, 'requeue')
  world.nowMs = leaderChangeMs
  disturbances.leaderChanged('q')
  checker.delivered({ ...delivery, isRedelivered: true, atMs: 2_000 })
  return violations
}

test('the delivery limit applies after a leader change that precedes the delivery', () => {
  expect(violationsOf({ leaderChangeMs: 500, hasAllReplicas: false })).toEqual(['SIM-ORDER-9'])
})

test('a replicated requeue counts under the next leader', () => {
  expect(violationsOf({ leaderChangeMs: 1_500, hasAllReplicas: true })).toEqual(['SIM-ORDER-9'])
})

test('a requeue just before a leader change need not count', () => {
  expect(violationsOf({ leaderChangeMs: 1_010, hasAllReplicas: true })).toEqual([])
})

test('a requeue that a mirror could not store need not count under the next leader', () => {
  expect(violationsOf({ leaderChangeMs: 1_500, hasAllReplicas: false })).toEqual([])
})
