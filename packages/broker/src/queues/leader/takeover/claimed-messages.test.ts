import { expect, test } from 'vitest'
import { CLAIM_COST, ClaimedMessages } from './claimed-messages.ts'

/** The queue has the messages 1 to 4, and the consumers `x` and `y`. One claim fits into a slice. */
function open() {
  const ready = new Set([1, 2, 3, 4])
  const resumed = {}
  const slices = []
  const machine = {
    claim: (index) => ready.delete(index),
    consumers: () => ['x', 'y'].map((consumerTag) => ({ request: { options: { consumerTag } } })),
    resume({ request }, indexes) {
      resumed[request.options.consumerTag] = indexes
    },
  }
  const claimed = new ClaimedMessages(machine, { blockForSlices: (slice) => slices.push(slice) }, CLAIM_COST)
  return {
    claimed,
    ready,
    resumed,
    hold: (consumerTag, ...indexes) =>
      claimed.add({ consumerTag, indexes: indexes.filter((index) => claimed.claim(index)) }),
    applyDeferred() {
      for (const slice of slices.splice(0)) slice(10 * CLAIM_COST)
    },
  }
}

test('CLAIMED-1, CLAIMED-3: claims beyond the first slice are deferred, and the holders resume after them', () => {
  const { claimed, hold, ready, resumed, applyDeferred } = open()
  hold('x', 1)
  hold('y', 2)
  hold('x', 3)
  claimed.resumeAll()
  expect([...ready]).toEqual([2, 3, 4])
  expect(resumed).toEqual({})

  applyDeferred()
  expect(resumed).toEqual({ x: [1, 3], y: [2] })
  expect(claimed.isEmpty).toBe(true)
})

test('a message can be claimed only once', () => {
  const { claimed, hold } = open()
  hold('x', 1)
  claimed.claim(2)

  expect(claimed.claim(1), 'applied').toBe(false)
  expect(claimed.claim(2), 'deferred').toBe(false)
})

test('a holder does not resume with messages that are settled or gone', () => {
  const { claimed, hold, resumed, applyDeferred } = open()
  hold('x', 1, 2)
  hold('y', 9)

  claimed.settling(2)
  applyDeferred()

  expect(resumed).toEqual({ x: [1] })
})

test('a message belongs to its latest holder', () => {
  const { claimed, hold, resumed } = open()
  hold('x', 1)

  claimed.add({ consumerTag: 'y', indexes: [1] })
  claimed.resumeAll()

  expect(resumed).toEqual({ y: [1] })
  expect(claimed.isEmpty).toBe(true)
})
