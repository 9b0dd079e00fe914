// A batch is only its length here, so that a session can carry any number of bytes.
import { expect, test, vi } from 'vitest'
import { BatchReceiver, BatchSender, WINDOW_BYTES } from './batch-flow.ts'

vi.mock('./batch-message.ts', () => ({ encodeBatch: (batch) => batch, decodeBatch: (value) => ({ ok: true, value }) }))

test('the window keeps working after a century of bytes, because both ends round their totals alike', () => {
  const inTransit = []
  const sender = new BatchSender((message) => inTransit.push(message))
  const receiver = new BatchReceiver({ onBatch: () => {}, acknowledge: (bytes) => sender.acknowledged(bytes) })
  sender.send({ length: 2 ** 60 })
  receiver.receive(inTransit.shift())

  for (let count = 0; count < 1_000; count += 1) sender.send({ length: 65_001 })
  expect(inTransit).toHaveLength(Math.ceil(WINDOW_BYTES / 65_001))
  let receivedCount = 0
  for (; inTransit.length > 0; receivedCount += 1) receiver.receive(inTransit.shift())

  expect(receivedCount).toBe(1_000)
  expect(sender.outstandingBytes).toBeLessThan(WINDOW_BYTES / 2)
})
