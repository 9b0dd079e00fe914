import { NodeMemory } from '@warren/broker'
import { expect, test } from 'vitest'
import { Outbox } from './outbox.ts'
import { OutboxPool } from './outbox-pool.ts'

test('small output is written directly, but never ahead of the rest of a partial write', () => {
  const writes: string[] = []
  const pending: (() => void)[] = []
  const transport = {
    writeNow: (buffer, bytes) => {
      const accepted = Math.min(bytes, 3)
      writes.push(`direct ${buffer.subarray(0, accepted)}`)
      return accepted
    },
    write: (buffer, done) => {
      writes.push(`queued ${buffer}`)
      pending.push(done)
    },
  }
  const outbox = new Outbox(
    transport,
    { outboxDirty: () => {} },
    new OutboxPool(undefined, new NodeMemory().open()),
    () => {},
  )
  const send = (text: string) => {
    outbox.append(Buffer.from(text))
    outbox.flush()
  }
  for (const text of ['ab', 'cdefg', 'h']) send(text)
  for (const done of pending) done()
  send('i')
  expect(writes).toEqual(['direct ab', 'direct cde', 'queued fg', 'queued h', 'direct i'])
  expect([outbox.sentBytes, outbox.inFlightBytes]).toEqual([9, 0])
})
