import { expect, test } from 'vitest'
import { restartIndexOf, withRestart } from './log-position.ts'

test('POSITION-4: a forgotten restart never raises the index from which messages are republished', () => {
  let queue = { notes: new Map() }
  for (let epoch = 1; epoch <= 10; epoch += 1)
    queue = withRestart({ appendNote: () => {} }, 1, { ...queue, lastIndex: 100 * epoch }, epoch)
  const position = { restarts: queue.notes.get('restarts') }

  expect([1, 3, 4, 10, 11].map((epoch) => restartIndexOf(position, epoch))).toEqual([100, 100, 400, 1000, undefined])
})
