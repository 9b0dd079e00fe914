import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { expect, test, vi } from 'vitest'
import { ConsumerSelectors } from './selectors.ts'

function open() {
  const account = new NodeMemory(new ManualTime()).open().ofVhost('/')
  const hold = vi.spyOn(account, 'hold')
  const selectors = new ConsumerSelectors('/', { account })
  return {
    selectors,
    acquire: (number) => selectors.acquire(`colour = ${number}`).value,
    charged: () => ({ subscription: account.bytesOf('subscription'), cache: hold.mock.lastCall?.[1] ?? 0 }),
  }
}

test('a selector counts as a subscription while it is used, and as cache otherwise', () => {
  const { selectors, acquire, charged } = open()
  const selector = acquire(1)

  selectors.release(selector)
  expect(charged()).toEqual({ subscription: 0, cache: selector.bytes })

  acquire(1)
  expect(charged()).toEqual({ subscription: selector.bytes, cache: 0 })
})

test('closing frees all selectors, and a later release charges nothing', () => {
  const { selectors, acquire, charged } = open()
  const used = acquire(1)
  selectors.release(acquire(2))

  selectors.close()
  selectors.release(used)

  expect(charged()).toEqual({ subscription: 0, cache: 0 })
})

test('the oldest of many unused selectors is forgotten', () => {
  const { selectors, acquire } = open()
  const all = Array.from({ length: 50 }, (_, number) => acquire(number))

  for (const selector of all) selectors.release(selector)

  expect(acquire(0)).not.toBe(all[0])
  expect(acquire(49)).toBe(all[49])
})
