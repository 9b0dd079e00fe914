import { expect, test } from 'vitest'
import { NOT_LOCKED, RepublishLocks } from './republish-locks.ts'

const QUEUE = { uid: 9, leader: 'one' }

function twoNodes() {
  const time = { ms: 0 }
  const handlers = new Map()
  const [one, two] = ['one', 'two'].map((self) => {
    const metadata = {
      handle: (_name, handler) => handlers.set(self, handler),
      request: (node, _name, payload, done) => handlers.get(node)(self, payload, done),
    }
    return new RepublishLocks({ metadata, clock: { nowMs: () => time.ms } })
  })
  one.serve()
  return { one, two, time }
}

test('only one node at a time holds the lock of a queue (BACKFILL-2)', async () => {
  const { one, two } = twoNodes()

  expect(await one.whileHeld(QUEUE, () => two.whileHeld(QUEUE, async () => 'sent'))).toBe(NOT_LOCKED)
  expect(await two.take(QUEUE), 'after the release').toBe(true)
  expect(await one.take({ ...QUEUE, uid: 10 }), 'another queue').toBe(true)
})

test('a lock that is not renewed ends', async () => {
  const { one, two, time } = twoNodes()
  await one.take(QUEUE)

  time.ms = 29_999
  expect(await two.take(QUEUE)).toBe(false)
  time.ms = 30_000
  expect(await two.take(QUEUE)).toBe(true)
})

test('a lock stays between the files of a set, unless one of them has to wait', async () => {
  const { one, two } = twoNodes()

  await one.whileHeld(QUEUE, async () => 1, true)
  expect(await two.take(QUEUE), 'between two files').toBe(false)
  await one.whileHeld(QUEUE, async () => 'no space', true)
  expect(await two.take(QUEUE), 'after a file that waits').toBe(true)
})
