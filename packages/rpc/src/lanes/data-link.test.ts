import type { NodeId } from '@warren/kernel'
import { expect, test } from 'vitest'
import { batchOf, DataRecorder, LogRecorder } from '../../test-support/endpoints.ts'
import { warren } from '../generated/peer.js'
import type { ByteStream, ByteStreamListener } from '../streams/byte-stream.ts'
import { UNSENT_BYTES_MAX } from './batch-flow.ts'
import { encodeBatch } from './batch-message.ts'
import { DataLink } from './data-link.ts'

const { BatchAnswer } = warren.peer
const INWARD = '11'.repeat(16)
const OUTWARD = '22'.repeat(16)

class FakeStream implements ByteStream {
  listener: ByteStreamListener | undefined = undefined
  readonly sent: Uint8Array[] = []
  aborted: string | undefined = undefined
  send(message: Uint8Array): void {
    this.sent.push(message)
  }
  end(): void {}
  abort(_code: number, text: string): void {
    this.aborted = text
  }
}

function openLink() {
  const data = new DataRecorder()
  const log = new LogRecorder()
  const link = new DataLink({ peer: 'id-b' as NodeId, listener: () => data, log, windowBytes: 800 })
  const inward = new FakeStream()
  const outward = new FakeStream()
  const receive = link.openInward(inward, INWARD)
  link.openOutward(outward, OUTWARD)
  const answer = (content: warren.peer.BatchAnswer.$Properties) =>
    outward.listener?.onMessage(Buffer.from(BatchAnswer.encode(content).finish()))
  answer({ pairedStream: Buffer.from(INWARD, 'hex') })
  return { link, data, log, inward, outward, receive, answer }
}

test('pairing and acknowledgements are BatchAnswers', () => {
  const { link, data, inward, receive, answer } = openLink()
  expect(link.isUp).toBe(true)
  expect(BatchAnswer.decode(inward.sent[0] as Uint8Array).pairedStream?.toString()).toBe(
    Buffer.from(OUTWARD, 'hex').toString(),
  )
  receive(Buffer.from(encodeBatch(batchOf('x'.repeat(100)))))
  expect(BatchAnswer.decode(inward.sent[1] as Uint8Array).takenBytes).toBe(102)
  expect(link.send(batchOf('y'.repeat(900)))).toBe(false)
  answer({ takenBytes: 903 })
  expect(data.events.at(-1)).toBe('writable id-b')
})

test('a malformed batch ends the lane with its reason, and both streams', () => {
  const { link, data, log, inward, outward, receive } = openLink()
  receive(Buffer.from([0x0a, 5, 1]))
  expect(data.events).toEqual(['up id-b', 'down id-b'])
  expect(link.isUp).toBe(false)
  expect(inward.aborted).toMatch(/^a malformed batch: /)
  expect(outward.aborted).toBe(inward.aborted)
  expect(log.count('a malformed batch')).toBe(1)
})

test.each([
  ['cut', Buffer.from([0x0a, 16, 1])],
  ['empty', Buffer.alloc(0)],
  ['a stream id of the wrong length', Buffer.from(BatchAnswer.encode({ pairedStream: Buffer.alloc(3) }).finish())],
])('an answer that is %s ends the lane', (_name, message) => {
  const { data, outward } = openLink()
  outward.listener?.onMessage(message)
  expect(data.events).toEqual(['up id-b', 'down id-b'])
  expect(outward.aborted).toBe('the peer broke the data protocol')
})

test('the lane is not up while the peer names another stream (DATALINK-1)', () => {
  const { link, inward, outward, answer } = openLink()
  link.close('a test')
  link.openInward(inward, '33'.repeat(16))
  link.openOutward(outward, OUTWARD)
  answer({ pairedStream: Buffer.from(INWARD, 'hex') })
  expect(link.isUp).toBe(false)
  answer({ pairedStream: Buffer.from('33'.repeat(16), 'hex') })
  expect(link.isUp).toBe(true)
})

test('a new stream from the peer ends the session (DATALINK-3)', () => {
  const { link, data, inward } = openLink()
  link.openOutward(new FakeStream(), '33'.repeat(16))
  expect([data.events, inward.aborted]).toEqual([['up id-b', 'down id-b'], 'the peer dialled again'])
})

test('the listener is not called inside a send, even one that ends the session (LANE-4)', async () => {
  const { link, data } = openLink()
  const batch = batchOf(Buffer.alloc(1_000_000))
  for (let bytes = 0; bytes < 1.1 * UNSENT_BYTES_MAX; bytes += batch.length) link.send(batch)
  expect(data.events).toEqual(['up id-b'])
  await new Promise((resolve) => setImmediate(resolve))
  expect(data.events).toEqual(['up id-b', 'down id-b'])
})
