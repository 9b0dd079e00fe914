import { expect, test } from 'vitest'
import { nextTurn } from '../../../test-support/messages/recording-disk.ts'
import { TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { DamagedMessages } from './damaged-messages.ts'

/** Two paged-out messages, of which the first is damaged. */
function setUp() {
  const held = new TestMemory()
  const segment = testSegment()
  const [broken, intact] = [held.add(segment), held.add(segment)]
  held.pageOut(broken)
  const damage = new DamagedMessages(held.memory, new Map())
  const events: string[] = []
  damage.onFound = (messages, occasion) => events.push(`${occasion} ${messages.length}`)
  damage.quarantine(held.memory.evictedPageOf(broken), new Map([[0, []]]))
  return { memory: held.memory, damage, events, broken, intact }
}

test('a damaged message is reported periodically until it is released, and then forgotten (DAMAGE-2)', () => {
  const { memory, damage, events, broken } = setUp()
  damage.reportAll()
  damage.reportAll()
  expect(damage.hasAny).toBe(true)
  memory.release(broken)
  damage.reportAll()
  expect([events, damage.hasAny]).toEqual([['still 1', 'still 1'], false])
})

test('a reader continues at once if the report makes the queue release the message', async () => {
  const { memory, damage, events, broken } = setUp()
  damage.onFound = () => memory.release(broken)
  damage.await(broken, () => events.push('continued'))
  await nextTurn()
  expect(events).toEqual(['continued'])
})

test('a reader continues at the next periodic report if the queue keeps the message', async () => {
  const { damage, events, broken } = setUp()
  damage.await(broken, () => events.push('continued'))
  await nextTurn()
  expect(events).toEqual(['wanted 1'])
  damage.reportAll()
  expect(events).toEqual(['wanted 1', 'still 1', 'continued'])
})

test('waiting for an intact message reports no damage', async () => {
  const { damage, events, intact } = setUp()
  damage.await(intact, () => events.push('continued'))
  await nextTurn()
  expect(events).toEqual(['continued'])
})
