import { NodeMemory } from '@warren/resources'
import { sized, streamFrame, u8, u16, u32, u64 } from '@warren/testkit/streams'
import { expect, test, vi } from 'vitest'
import { Code } from '../wire/commands.ts'
import { FieldReader } from '../wire/field-reader.ts'
import { PublishItems } from '../wire/publish-items.ts'
import { Publishers } from './publishers.ts'

/** Publisher 0 of the stream `s`, on a connection with 8 credits. The test confirms for the stream. */
function start() {
  const account = new NodeMemory().open()
  const host = {
    config: { initialCredits: 8 },
    client: { account },
    responder: { code() {}, count() {} },
    output: { buffer: Buffer.alloc(1_000), offset: 0, reserve() {}, advance() {} },
    broker: { services: { timers: { soon: (run) => run() } } },
    pause: () => host.resume,
    resume: vi.fn(),
  }
  const stream = { admit: () => true, check() {}, append: vi.fn(), endBatch() {}, close() {} }
  const publishers = new Publishers(
    host,
    { openPublisher: (spec, sink, done) => done(Object.assign(stream, { spec, sink })) },
    () => {},
  )
  const declare = () => {
    const frame = streamFrame('declarePublisher', [u8(0), '', 's'])
    publishers.declare(new FieldReader(frame, 8, frame.length))
  }
  const publish = (count) => {
    const bytes = Buffer.concat(Array.from({ length: count }, (_, id) => [u64(id), sized('m')]).flat())
    const items = new PublishItems(100)
    items.open(0, 1, bytes.length)
    items.beginPart(bytes, 0)
    publishers.publish(items)
  }
  declare()
  return { publishers, host, account, stream, declare, publish }
}

test('a paused connection resumes when a quarter of its credits is free, as in RabbitMQ', () => {
  const { host, stream, publish } = start()
  publish(8)

  stream.sink.confirmed(1)
  expect(host.resume).not.toHaveBeenCalled()

  stream.sink.confirmed(1)
  expect(host.resume).toHaveBeenCalledTimes(1)
})

test('the end of a stream returns the credit and memory of its unconfirmed entries', () => {
  const { publishers, host, account, publish } = start()
  publish(8)

  publishers.end('s', Code.streamNotAvailable)

  expect(host.resume).toHaveBeenCalledTimes(1)
  expect(account.bytesOf('subscription')).toBe(0)
})

test('the reason for the end of a publisher is forgotten when its id is declared again', () => {
  const { publishers, host, declare, publish } = start()
  publishers.end('s', Code.accessRefused)

  declare()
  publishers.delete(0)
  publish(1)

  const expected = streamFrame('publishError', [u8(0), u32(1), u64(0), u16(Code.publisherDoesNotExist)])
  expect(host.output.buffer.subarray(0, expected.length)).toEqual(expected)
})

test('an entry that does not fit the batch is not appended unchecked', () => {
  const { stream, publish } = start()
  stream.check = ({ count }) => (count > 2 ? 'batchFull' : undefined)

  publish(4)

  expect(stream.append).toHaveBeenCalledTimes(2)
})
