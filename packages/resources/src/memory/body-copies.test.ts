import { areCollected } from '@warren/fakes/heap'
import { expect, test } from 'vitest'
import { BodyCopies } from './body-copies.ts'

const BODY = Buffer.alloc(200, 'a')
const changedAt = (at: number) => Buffer.from(BODY).fill('b', at, at + 1)

test('only equal bodies share a copy', () => {
  const copies = new BodyCopies()
  const copy = copies.of(BODY)

  expect(copies.of(changedAt(0))).toEqual(changedAt(0))
  expect(copies.of(Buffer.from(BODY)).buffer).toBe(copy.buffer)
})

test('a copy is shared for as long as a view of it exists', async () => {
  const copies = new BodyCopies()
  const view = copies.of(BODY).subarray(10)
  await areCollected([])

  expect(copies.of(BODY).buffer).toBe(view.buffer)
})

test.each([
  ['has the same origin', BODY, 1],
  ['differs in the middle', changedAt(100), 2],
  ['differs at the end', changedAt(199), 2],
])('a body that %s is not copied as a repetition', (_, body, origin) => {
  const copies = new BodyCopies()
  copies.ofRepeated(BODY, 1)

  expect(copies.ofRepeated(body, origin)).toBeUndefined()
})
