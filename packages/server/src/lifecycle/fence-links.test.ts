import { Turn } from '@warren/broker'
import { ManualTime } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { openFence } from './partition-handler.ts'
import { isLinked } from './start-order.ts'

test.each([
  ['have reopened', 200, 200],
  ['have stayed closed for a second', Number.POSITIVE_INFINITY, 1000],
])('after a stall, clients wait until the links to other nodes %s', async (_, linkedAtMs, expectedMs) => {
  const time = new ManualTime()
  const self = { id: 'a', incarnation: 1, running: true }
  const service = {
    timing: { settings: { shortestMs: 500 } },
    mayServe: () => true,
    barrier: (done) => done(),
    current: { member: () => self },
  }
  const clock = { nowMs: () => time.nowMs(), wallMs: () => 0 }
  const options = { self, clock, timers: time, log: SILENT_LOG }
  let waitedMs = 0
  const fence = openFence(service, new Turn(time).scheduler, options, () => waitedMs >= linkedAtMs)

  clock.wallMs = () => 10_000
  while (fence.isShut && waitedMs < 2000) {
    waitedMs += 20
    time.advance(20)
    await new Promise(setImmediate)
  }

  expect(waitedMs).toBe(expectedMs)
})

test.each([
  ['is reachable', { isReachable: true }, false],
  ['may send its first heartbeat yet', { isAwaited: true }, false],
  ['is unreachable', {}, true],
  ['has stopped', { isAwaited: true, running: false }, true],
])('the closed link to a node that %s', (_, { isReachable = false, isAwaited = false, running = true }, expected) => {
  const service = {
    reachable: () => isReachable,
    awaitsFirstHeartbeat: () => isAwaited,
    current: { members: () => [{ id: 'b', running }] },
  }
  const directory = { nodeId: 'a', links: new Map([['b', { client: { isOpen: false } }]]) }

  expect(isLinked(service, { directory }), 'the node need not wait').toBe(expected)
})
