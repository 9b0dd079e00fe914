import { ManualTime, promisesSettled } from '@warren/fakes'
import { expect, test } from 'vitest'
import { track } from '../../test-support/peers/peer-network.ts'
import { SourceCount } from '../carrying/source-count.ts'
import type { OnDemand } from '../parameters/shovel-parameter.ts'
import { DemandConsumer } from './demand-consumer.ts'

const IDLE = {
  isIdle: true,
  taken: 0,
  ready: 0,
  sourceConsumers: 0,
  destinationConsumers: 0,
  hasTtl: false,
  duringPoll() {},
}

async function polling(initial: Partial<typeof IDLE>, settings: Partial<OnDemand> = {}, count = new SourceCount()) {
  const time = new ManualTime()
  const state = { ...IDLE, ...initial }
  const losses: number[] = []
  const subscription = {
    isActive: false,
    async set(isWanted: boolean) {
      this.isActive = isWanted
    },
  }
  const ends = {
    subscription,
    count,
    isIdle: () => state.isIdle,
    taken: () => state.taken,
    hasExpiringMessages: () => state.hasTtl,
    async source() {
      state.duringPoll()
      return { ready: state.ready, consumers: state.sourceConsumers }
    },
    destinationConsumers: async () => state.destinationConsumers,
    vanished: (messages: number) => void losses.push(messages),
  }
  const consumer = new DemandConsumer(
    { pollMs: 1000, needsConsumers: false, mayExpire: false, ...settings },
    ends,
    time,
  )
  const running = track(consumer.run())
  await promisesSettled()

  /** Runs the next poll, and returns the interval before it. */
  const poll = async (): Promise<number> => {
    const startMs = time.nowMs()
    await time.nextTimer()
    return time.nowMs() - startMs
  }
  return { time, state, losses, subscription, count, consumer, running, poll }
}

test.each([
  [{}, false, false, 1000],
  [{ ready: 1 }, false, true, 100],
  [{ ready: 1 }, true, false, 1000],
  [{ ready: 1, destinationConsumers: 1 }, false, true, 1000],
  [{ destinationConsumers: 1 }, true, true, 1000],
  [{ ready: 1, isIdle: false }, false, false, 1000],
])(
  'with %j and needsConsumers %s, the shovel consumes: %s, and polls after %i ms',
  async (state, needsConsumers, isActive, intervalMs) => {
    const { subscription, poll } = await polling(state, { needsConsumers })
    expect(subscription.isActive).toBe(isActive)
    expect(await poll()).toBe(intervalMs)
  },
)

test('the consumer is cancelled as soon as the backlog is gone', async () => {
  const { state, subscription, poll } = await polling({ ready: 5 })
  state.ready = 0
  await poll()
  expect(subscription.isActive).toBe(false)
})

test('a shortfall from the previous run is counted before the shovel consumes', async () => {
  const count = new SourceCount()
  count.observe({ ready: 9, taken: 0, hasOtherConsumers: false, mayExpire: false })
  const { subscription, losses, poll } = await polling({ ready: 5 }, {}, count)
  expect(subscription.isActive).toBe(false)

  expect(await poll()).toBe(1000)
  expect(losses).toEqual([4])
  expect(subscription.isActive).toBe(true)
})

test.each([
  ['vanished', {}, {}, [3]],
  ['vanished', { sourceConsumers: 1 }, {}, [3]],
  ['consumed', { sourceConsumers: 2 }, {}, []],
  ['consumed', { sourceConsumers: 1 }, { needsConsumers: true }, []],
  ['expired', { hasTtl: true }, {}, []],
  ['expired', {}, { mayExpire: true }, []],
] as const)('missing messages count as %s with %j and %j', async (cause, changes, settings, reported) => {
  const { state, count, losses, poll } = await polling({ ready: 5 }, settings)
  Object.assign(state, changes, { ready: 2 })
  await poll()
  await poll()

  expect(count[cause]).toBe(3)
  expect(losses).toEqual(reported)
})

test.each([{ taken: 5 }, { isIdle: false }])(
  'a reading is discarded after the concurrent change %j',
  async (change) => {
    const { state, count, poll } = await polling({ ready: 5 })
    state.duringPoll = () => void Object.assign(state, change, { ready: 0 })
    await poll()
    expect(count.isInDoubt).toBe(false)
  },
)

test('a stop during a poll discards its result', async () => {
  const { state, count, consumer, subscription, running, poll } = await polling({ ready: 5 }, { needsConsumers: true })
  Object.assign(state, { ready: 0, destinationConsumers: 1, duringPoll: () => consumer.stop() })
  await poll()

  expect(count.isInDoubt).toBe(false)
  expect(subscription.isActive).toBe(false)
  expect(running.state).toBe('resolved')
})

test('a stop while the consumer starts leaves no timer', async () => {
  const { time, consumer, subscription, running, poll } = await polling({})
  subscription.set = async () => consumer.stop()
  await poll()

  expect(running.state).toBe('resolved')
  expect(time.pendingTimers).toBe(0)
})
