import { expect, test } from 'vitest'
import { WaitingSpace } from './waiting-space.ts'

function spaceOf(heldBytes: number): WaitingSpace {
  return Object.assign(new WaitingSpace(), { bytesMax: 1000, heldBytes })
}

test('a single vhost may use the whole limit', () => {
  expect(spaceOf(900).fits(900, 100, 1)).toBe(true)
  expect(spaceOf(900).fits(900, 101, 1)).toBe(false)
})

test('a vhost cannot take the parts of the others', () => {
  expect(spaceOf(599).fits(599, 1, 5)).toBe(true)
  expect(spaceOf(600).fits(600, 1, 5)).toBe(false)
  expect(spaceOf(900).fits(0, 100, 5), 'the last vhost still has its part').toBe(true)
})

test('the limit stays clear of the disk alarm, and does not shrink as the files grow', () => {
  const space = spaceOf(0)
  space.spareDiskBytes = () => 900 - space.writtenBytes
  expect(space.limitBytes).toBe(300)

  space.writtenBytes = 300
  expect(space.limitBytes).toBe(300)
})
