import { ManualTime } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import type { StreamStart } from '../client/channel-calls.ts'
import type { Source } from './ends.ts'
import { Recovery, Subscription } from './recovery.ts'

/** One run whose source is interrupted. Returns the prefetch count that it asked for. */
async function failedRun(recovery: Recovery, { deliveries = 0, mayHaveBacklog = true, lastsMs = 0 } = {}) {
  const clock = new ManualTime()
  const prefetches: number[] = []
  const consumers = { consume: async (_: string, count: number) => void prefetches.push(count), cancel: async () => {} }
  const source = { wasInterrupted: true } as Source
  const settings = { consumerTag: '', prefetch: 1000, ackMode: 'on-confirm' } as const
  const subscription = new Subscription({ ...settings, source, consumers, mayHaveBacklog, recovery, clock })
  await subscription.set(true)
  clock.skip(lastsMs)
  subscription.failed(deliveries)
  return prefetches[0]
}

test('a source that never delivers is given up after half of the default delivery limit (RECONNECT-1, RECONNECT-3)', async () => {
  const recovery = new Recovery()
  const [prefetches, pauses] = [[] as unknown[], [] as number[]]
  while (pauses.at(-1) !== 0 && pauses.length < 20) {
    prefetches.push(await failedRun(recovery))
    pauses.push(recovery.pauseMs(5_000) / 1000)
  }
  expect(prefetches).toEqual([1000, 1, 1, 1, 1, 1, 1, 1, 1, 1])
  expect(pauses).toEqual([5, 20, 80, 320, 1280, 5120, 20_480, 81_920, 327_680, 0])
  expect(recovery.explain('source: closed', 5_000)).toContain('waits for a restart')
})

test.each([{ deliveries: 1 }, { mayHaveBacklog: false }, { lastsMs: 60_000 }])(
  'a failure that no first message has caused keeps the reconnect delay: %j',
  async (run) => {
    const recovery = new Recovery()
    for (const one of [{}, {}, run, run]) await failedRun(recovery, one)
    expect(recovery.pauseMs(5_000)).toBe(5_000)
  },
)

test('a stream continues at its next offset, although it has refused an offset before (RECONNECT-4)', async () => {
  const recovery = Object.assign(new Recovery(), { isSingleMessage: true, mayBeStream: false })
  const starts: unknown[] = []
  const consumers = { consume: async (_tag, _count, start) => void starts.push(start), cancel: async () => {} }
  const subscription = new Subscription({
    consumers,
    consumerTag: '',
    start: { offset: 7 },
    recovery,
    clock: new ManualTime(),
  })
  await subscription.set(true)
  await subscription.widen(7)
  expect(starts).toEqual([{ offset: 7 }, { offset: 8 }])
})

function subscribing(state: Partial<Recovery>, options: object = {}) {
  const recovery = Object.assign(new Recovery(), state)
  const clock = new ManualTime({ startMs: 100_000 })
  const consume = vi.fn(async (_tag: string, _prefetch: number, _start?: StreamStart) => {})
  const subscription = new Subscription({
    source: { wasInterrupted: true } as Source,
    consumers: { consume, cancel: async () => {} },
    consumerTag: '',
    prefetch: 10,
    ackMode: 'on-confirm',
    mayHaveBacklog: true,
    recovery,
    clock,
    ...options,
  })
  return { recovery, subscription, consume }
}

test.each([
  ['before a consumer', {}, false, 0, { isSingleMessage: false, failedAttempts: 3 }],
  ['after a cancelled consumer with deliveries', {}, false, 1, { isSingleMessage: true, failedAttempts: 0 }],
  ['without acknowledgements', { ackMode: 'no-ack' }, true, 0, { isSingleMessage: false, failedAttempts: 3 }],
  ['of the destination', { source: { wasInterrupted: false } }, true, 0, { isSingleMessage: true, failedAttempts: 3 }],
])('a failure %s is not attributed to the first message', async (_, options, isActive, deliveries, state) => {
  const { recovery, subscription } = subscribing({ failedAttempts: 3 }, options)
  await subscription.set(isActive)
  subscription.failed(deliveries)
  expect(recovery).toMatchObject(state)
})

test.each([
  [true, 7, { offset: 8 }],
  [true, undefined, undefined],
  [false, 7, undefined],
])('with mayBeStream %s and the last offset %s, the next consumer starts at %j', async (mayBeStream, offset, start) => {
  const { subscription, consume } = subscribing({ isSingleMessage: true, mayBeStream })
  await subscription.set(true)
  await subscription.widen(offset)
  expect(consume).toHaveBeenLastCalledWith('', 10, start)
})

test('an offset applies to one consumer only', async () => {
  const { subscription, consume } = subscribing({ isSingleMessage: true }, { start: { offset: 7 } })
  await subscription.set(true)
  await subscription.widen(7)

  await subscription.set(false)
  await subscription.set(true)
  expect(consume).toHaveBeenLastCalledWith('', 10, undefined)
})

test.each([
  ['a refusal of the offset', true, true, false],
  ['a broken connection', false, true, true],
  ['a later refusal', true, false, true],
])('%s decides whether offsets are tried again (RECONNECT-4)', async (_, wasRefused, failsToConsume, mayBeStream) => {
  const { recovery, subscription, consume } = subscribing({ isSingleMessage: true }, { source: { wasRefused } })
  await subscription.set(true)
  if (failsToConsume) consume.mockRejectedValue(new Error('closed'))

  await Promise.allSettled([subscription.widen(7)])
  subscription.failed(1)
  expect(recovery.mayBeStream).toBe(mayBeStream)
})
