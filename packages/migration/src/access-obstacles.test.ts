import { CachedPermissions } from '@warren/auth'
import { expect, test } from 'vitest'
import { warrenAccessObstacles } from './access-obstacles.ts'

const METADATA = { vhost: () => ({}), queue: () => undefined }
const QUEUES = Array.from({ length: 2_000 }, (_, index) => ({ vhost: '/', name: `q${index}` }))

test.each([
  ['nothing', []],
  ['read queue', ['read queue "q0"']],
  ['write exchange', ['write to exchange']],
  ['configure queue', ['configure queue "q0"']],
  ['write queue', ['bind queue "q0"']],
])('the obstacles for a user whose authentication backend denies: %s', async (denied, expected) => {
  const ask = ({ permission, resource }, answer) => queueMicrotask(() => answer(`${permission} ${resource}` !== denied))
  const permissions = new CachedPermissions({ ask, clock: { nowMs: () => 0 }, holdsMs: 1_000, changed() {} })
  const obstacles = await warrenAccessObstacles(METADATA, { name: 'ann', tags: [], permissions }, QUEUES)
  expect(obstacles).toEqual(expected.map((text) => expect.stringContaining(text)))
})
