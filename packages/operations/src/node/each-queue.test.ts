import { expect, test } from 'vitest'
import { countSlices } from '../../test-support/operator-cluster.ts'
import { eachQueue } from './each-queue.ts'

test('a visit takes several turns, and ends although queues are declared meanwhile', async () => {
  const metadata = { queueCount: 5000, queues: () => Array(6000).fill({}) }
  let visited = 0

  const slices = await countSlices(() =>
    eachQueue(metadata, () => {
      visited += 1
    }),
  )

  expect(visited).toBe(5000)
  expect(slices).toBeGreaterThan(0)
  expect(slices).toBeLessThan(100)
})
