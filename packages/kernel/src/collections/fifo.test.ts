import { expect, test } from 'vitest'
import { Fifo } from './fifo.ts'

test('items leave in order, and the size counts those that remain', () => {
  const fifo = new Fifo<string>()
  for (const item of 'abcde') fifo.push(item)

  for (const [index, item] of [...'abcde'].entries()) {
    expect(fifo.size).toBe(5 - index)
    expect(fifo.shift()).toBe(item)
  }
  expect(fifo.shift()).toBeUndefined()
})
