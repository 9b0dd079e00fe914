import { isUtf8 } from 'node:buffer'
import { PassThrough } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import * as fc from 'fast-check'
import { generate } from 'mqtt-packet'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Receiver } from 'ws'
import { amqp10FrameLength, mqttPacketLength, stompFrameLength } from './frame-lengths.ts'
import { MessageFramer } from './message-framer.ts'

/** Sizes around those at which a WebSocket header grows and frames are no longer copied. */
const SIZE = fc.oneof(fc.nat(200), fc.integer({ min: 4000, max: 4200 }), fc.integer({ min: 65_400, max: 65_600 }))
const FILLING = fc.constantFrom('x', '€𝄞é', '\n\ncontent-length:1\n\n\0', Buffer.of(0xff), Buffer.of(0x80))
const BODY = fc.tuple(SIZE, FILLING).map(([size, filling]) => Buffer.alloc(size, filling))

const STOMP_FRAME = fc.oneof(
  fc.constantFrom('\n', 'RECEIPT\nreceipt-id:content-length:7\n\n\0\n').map((text) => Buffer.from(text)),
  BODY.map((body) =>
    Buffer.concat([Buffer.from(`MESSAGE\na:b\ncontent-length:${body.length}\n\n`), body, Buffer.from('\0\n')]),
  ),
)
const MQTT_PACKET = fc.oneof(
  fc.constant(generate({ cmd: 'pingresp' })),
  BODY.map((payload) => generate({ cmd: 'publish', topic: 't', payload })),
)
const AMQP_FRAME = fc.oneof(
  fc.constant(Buffer.from('AMQP\x03\x01\0\0')),
  BODY.map((body) => {
    const frame = Buffer.concat([Buffer.alloc(8), body])
    frame.writeUInt32BE(frame.length)
    return frame
  }),
)

test.each([
  ['STOMP', STOMP_FRAME, { frameLength: stompFrameLength, sendsText: true }],
  ['MQTT', MQTT_PACKET, { frameLength: mqttPacketLength, sendsText: false }],
  ['AMQP 1.0', AMQP_FRAME, { frameLength: amqp10FrameLength, sendsText: false }],
])('each %s frame is one message, however the writes split the frames', async (_name, frame, options) => {
  const writes = fc.array(fc.oneof(fc.nat(5), SIZE))
  await fc.assert(
    fc.property(fc.array(frame, { maxLength: 6 }), writes, async (frames, sizes) => {
      const received = []
      const socket = new PassThrough()
      socket.pipe(new Receiver().on('message', (data, isBinary) => received.push([data.toString('hex'), isBinary])))
      const framer = new MessageFramer(socket, options)
      let output = Buffer.concat(frames)
      const written = [...sizes, output.length].map((size) => {
        const part = output.subarray(0, size)
        output = output.subarray(size)
        return new Promise((done) => framer.write(part, done))
      })
      await Promise.all(written)
      while (received.length < frames.length) await nextTurn()
      expect(received).toEqual(frames.map((sent) => [sent.toString('hex'), !(options.sendsText && isUtf8(sent))]))
    }),
  )
})

test('the parts of an incomplete frame are held until the connection closes', async () => {
  const framer = new MessageFramer(new PassThrough(), { frameLength: mqttPacketLength, sendsText: false })
  let isDone = false
  framer.write(Buffer.of(0x30, 100, 0), () => {
    isDone = true
  })
  await nextTurn()
  expect([framer.isMidFrame, isDone]).toEqual([true, false])
  framer.discard()
  await nextTurn()
  expect(isDone).toBe(true)
})

test('the check for text does not copy a body of UTF-8 continuation bytes again for each part', () => {
  const [part, count] = [Buffer.alloc(4096, 0x80), 100]
  const framer = new MessageFramer(new PassThrough(), { frameLength: stompFrameLength, sendsText: true })
  const concat = vi.spyOn(Buffer, 'concat')
  onTestFinished(() => concat.mockRestore())
  framer.write(Buffer.from(`MESSAGE\ncontent-length:${count * part.length}\n\n`), () => {})
  for (let index = 0; index < count; index += 1) framer.write(part, () => {})
  framer.write(Buffer.from('\0\n'), () => {})
  expect(framer.isMidFrame).toBe(false)
  expect(concat.mock.results.reduce((sum, { value }) => sum + value.length, 0)).toBeLessThan(part.length)
})
