import { expect, test } from 'vitest'
import { SeededRandom } from './random.ts'

test('a seed gives the sequence of mulberry32, so that recorded seeds stay reproducible', () => {
  const random = new SeededRandom(1)

  expect(Array.from({ length: 3 }, () => random.next())).toEqual([
    0.6270739405881613, 0.002735721180215478, 0.5274470399599522,
  ])
})
