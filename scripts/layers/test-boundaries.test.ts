import { expect, test } from 'vitest'
import { crossedBoundary } from './test-boundaries.ts'

test.each([
  ['test/cluster/a.test.ts', 'scripts/a.ts'],
  ['scripts/a.ts', 'test/conformance/a.ts'],
  ['packages/queue/src/a.test.ts', 'test/a.ts'],
  ['packages/testkit/src/nodes/a.ts', 'scripts/a.ts'],
  ['scripts/a.ts', 'packages/testkit/src/nodes/a.ts'],
])('%s may not import %s', (from, to) => {
  expect(crossedBoundary(from, to)).toBeDefined()
})

test.each([
  ['scripts/a.test.ts', 'scripts/a.ts'],
  ['test/cluster/a.test.ts', 'test/conformance/a.ts'],
  ['packages/testkit/src/chaos/a.ts', 'packages/testkit/src/nodes/index.ts'],
])('%s may import %s', (from, to) => {
  expect(crossedBoundary(from, to)).toBeUndefined()
})
