import { expect, test } from 'vitest'
import { OutgoingTransfers } from './outgoing-transfers.ts'

test.each([2 ** 31, 2 ** 32, 5 * 2 ** 32])('the window counts the frames in transit across transfer id %i', (id) => {
  const transfers = new OutgoingTransfers(0, {}, {}, 0)
  transfers.nextTransferId = id + 2

  transfers.setWindow((id - 3) % 2 ** 32, 100)

  expect(transfers.window).toBe(95)
})
