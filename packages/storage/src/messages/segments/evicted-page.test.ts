import { NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import { TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { EvictedPage } from './evicted-page.ts'

const threeMessages = () => EvictedPage.of(new TestMemory().addPage(testSegment(), 3))

test('a released message is no longer live, and takes the average size with it', () => {
  const page = threeMessages()
  expect(page.isLive(100), 'no message starts here').toBe(false)

  expect(page.markDead(256)).toBe(256)

  expect([0, 256, 512].map((offset) => page.isLive(offset))).toEqual([true, false, true])
})

test('a message can become shared while it is paged out', () => {
  const page = threeMessages()

  page.setReferences(256, 3)

  expect([0, 256, 512].map((offset) => page.referencesAt(offset))).toEqual([0, 3, 0])
})

test('the head of a paged-out message stays readable', () => {
  const head = {}

  threeMessages().readHead(256, head)

  expect(head).toEqual({ arrivalMs: 1, ttlMs: NO_TTL, priority: 0, flags: 0 })
})

test.each([
  [[0], 100],
  [[0, 100], 201],
])('quarantining the messages at %j moves %i of 201 live bytes', (offsets, moved) => {
  const stored = new TestMemory()
  const [position] = [100, 101].map((bytes) => stored.add(undefined, bytes))
  const page = EvictedPage.of(stored.pages.peek(position))

  expect(page.quarantine(9, offsets).liveBytes).toBe(moved)
  expect(page.liveBytes).toBe(201 - moved)
})
