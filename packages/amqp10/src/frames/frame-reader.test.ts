import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { InputBuffer } from '../../../session/src/transport/input-buffer.ts'
import { AMQP_HEADER } from '../../test-support/test-client.ts'
import { Amqp10FrameReader } from './frame-reader.ts'

function start() {
  const channels = []
  const errors = []
  const handler = {
    header() {},
    frame: (_type, channel) => channels.push(channel),
    failed: (error) => errors.push(error.message),
  }
  const reader = new Amqp10FrameReader(handler, 16, new InputBuffer(new NodeMemory().open()))
  const receive = (bytes) => reader.receive(bytes, bytes.length)
  receive(AMQP_HEADER)
  return { reader, handler, receive, channels, errors }
}

const frame = (channel, size = 16, dataOffset = 2) =>
  Buffer.concat([Buffer.of(0, 0, 0, size, dataOffset, 0, 0, channel)], size)

test('a frame of the maximum size is passed on when its last byte arrives', () => {
  const { receive, channels } = start()

  receive(frame(7).subarray(0, 15))
  expect(channels).toEqual([])

  receive(frame(7).subarray(15))
  expect(channels).toEqual([7])
})

test.each([
  [17, 2, 'frame size 17 is larger than the maximum of 16'],
  [16, 1, 'invalid frame header'],
  [16, 5, 'invalid frame header'],
])('nothing is read after a frame of size %i with data offset %i', (size, dataOffset, error) => {
  const { receive, channels, errors } = start()

  receive(frame(1, size, dataOffset))
  receive(frame(2))

  expect(errors).toEqual([error])
  expect(channels).toEqual([])
})

test('free ends all holds, and repeats no frame if the handler calls it too', () => {
  const { reader, handler, receive, channels } = start()
  handler.frame = (_type, channel) => {
    channels.push(channel)
    if (channels.length === 1) reader.free()
  }
  reader.hold()
  reader.hold()
  receive(Buffer.concat([frame(1), frame(2)]))

  reader.free()

  expect(channels).toEqual([1, 2])
})
