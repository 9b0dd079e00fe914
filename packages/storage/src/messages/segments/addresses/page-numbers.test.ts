import { expect, test } from 'vitest'
import { PageNumbers } from './page-numbers.ts'

const END = 2 ** 31

function setUp(cycle: number) {
  const [inMemory, pagedOut] = [new Set<number>(), new Set<number>()]
  const numbers = new PageNumbers(inMemory, pagedOut, cycle)
  const draw = (count: number): number[] => Array.from({ length: count }, () => numbers.next())
  return { inMemory, pagedOut, numbers, draw }
}

test('numbers wrap around before a position would pass 2^53 (PAGENUMBER-1)', () => {
  const { draw } = setUp(4)
  expect(draw(6).map((number) => END - number)).toEqual([3, 2, 1, 4, 3, 2])
})

test.each(['inMemory', 'pagedOut'] as const)('the number of a page that is %s is skipped (PAGENUMBER-2)', (place) => {
  const { draw, numbers, ...places } = setUp(8)
  const taken = numbers.next()
  places[place].add(taken)
  expect(draw(40)).not.toContain(taken)

  places[place].delete(taken)
  expect(draw(8)).toContain(taken)
})

test('a number is skipped until the last message that was moved from its page has died (PAGENUMBER-3)', () => {
  const { draw, numbers } = setUp(8)
  const taken = numbers.next()
  numbers.reserve(taken)
  numbers.reserve(taken)
  numbers.release(taken)
  expect(draw(40)).not.toContain(taken)

  numbers.release(taken)
  expect(draw(8)).toContain(taken)
})

test('a backlog of consecutive pages is passed in few tries', () => {
  let tries = 0
  const has = (number: number): boolean => {
    tries += 1
    return number < END - 60_000
  }
  const numbers = new PageNumbers({ size: 0, has }, new Set(), 2 ** 17)
  for (let i = 0; i < 2 ** 17; i += 1) numbers.next()
  expect(tries).toBeLessThan(400)
})

test('a crowded cycle grows, and a new page always has the highest serial', () => {
  const { inMemory, numbers } = setUp(2)
  for (let round = 0; round < 300; round += 1) {
    const before = Array.from(inMemory, (number) => [number, numbers.serialOf(number)] as const)
    const number = numbers.next()

    expect(inMemory.has(number)).toBe(false)
    expect(numbers.numberAt(numbers.serialOf(number))).toBe(number)
    expect(before.filter(([old]) => numbers.serialOf(old) >= numbers.serialOf(number))).toEqual([])
    expect(before.filter(([old, serial]) => numbers.serialOf(old) < serial)).toEqual([])
    if (round % 5 === 0) inMemory.add(number)
  }
})
