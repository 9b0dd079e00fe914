import { NodeMemory } from '@warren/resources'
import { publishFrame, sized, streamFrame, u8, u16, u32 } from '@warren/testkit/streams'
import { describe, expect, test } from 'vitest'
import { InputBuffer } from '../../../session/src/transport/input-buffer.ts'
import { entries } from '../../test-support/stream-cluster.ts'
import { Code, Key } from './commands.ts'
import { FrameSplitter } from './frame-splitter.ts'
import { PublishItems } from './publish-items.ts'

const FRAME_BYTES_MAX = 20
const HEARTBEAT = streamFrame('heartbeat', [])
const creditOf = (bytes) => streamFrame('credit', [Buffer.alloc(bytes - 4)])
const publishOf = (publisher) => publishFrame(publisher, entries(1))

/** `seen` has the key of each frame, a text for each part of a Publish frame, and the code of each error. */
function start() {
  const seen = []
  const alarm = { isSet: false }
  const pending = new InputBuffer(new NodeMemory({ soon() {} }).open())
  const sink = {
    frame(source, at) {
      seen.push(source.readUInt16BE(at))
      return true
    },
    publish(items) {
      if (alarm.isSet) splitter.holdPublishes()
      else while (items.next()) seen.push(`publisher ${items.publisherId}${items.followsPart ? ' again' : ''}`)
    },
    unreadable: ({ code }) => seen.push({ code }),
  }
  const splitter = new FrameSplitter(FRAME_BYTES_MAX, sink, pending)
  splitter.open(FRAME_BYTES_MAX, new PublishItems(1_000))
  const receive = (...frames) => {
    const bytes = Buffer.concat(frames)
    splitter.receive(bytes, bytes.length)
  }
  return { splitter, sink, pending, alarm, receive, seen }
}

test('a part follows another only if it has the same publisher and no frame lies between them', () => {
  const { receive, seen } = start()

  receive(publishOf(1), publishOf(1), publishOf(2), HEARTBEAT, publishOf(2))

  expect(seen).toEqual(['publisher 1', 'publisher 1 again', 'publisher 2', Key.heartbeat, 'publisher 2'])
})

test('a Publish frame may be split at any byte, and may have no items', () => {
  const input = Buffer.concat([publishFrame(1, []), publishOf(7), HEARTBEAT])

  for (const at of input.keys()) {
    const { receive, seen } = start()
    receive(input.subarray(0, at))
    receive(input.subarray(at))
    expect(seen, `split at ${at}`).toEqual(['publisher 7', Key.heartbeat])
  }
})

test('no input is kept or passed on after a frame without a command', () => {
  const { receive, seen, pending } = start()

  receive(u16(0))
  receive(u16(3), HEARTBEAT)

  expect(seen).toEqual([{ code: Code.unknownFrame }])
  expect(pending.bytes).toBe(0)
})

describe('ALARM-1: behind a held Publish frame', () => {
  function held() {
    const setup = start()
    setup.alarm.isSet = true
    setup.receive(publishOf(1))
    return setup
  }

  test("a consumer's frame passes once, when its last byte arrives", () => {
    const { splitter, alarm, receive, seen } = held()

    for (const byte of Buffer.concat([creditOf(FRAME_BYTES_MAX), publishOf(2), HEARTBEAT])) receive(Buffer.of(byte))
    expect(seen.splice(0)).toEqual([Key.credit, Key.heartbeat])

    alarm.isSet = false
    splitter.resumePublishes()
    expect(seen).toEqual(['publisher 1', 'publisher 2'])
  })

  test.each([
    ['another command', streamFrame('deletePublisher', [u32(1), u8(1)])],
    ['an oversized frame', creditOf(FRAME_BYTES_MAX + 1)],
    ['a frame without a version', sized(u16(Key.credit))],
  ])('nothing passes from %s on', (_, frame) => {
    const { receive, seen } = held()

    receive(frame, HEARTBEAT)

    expect(seen).toEqual([])
  })

  test('a frame that the sink has postponed passes when its hold ends', () => {
    const { splitter, sink, receive, seen } = held()
    const { frame } = sink
    sink.frame = () => {
      sink.frame = frame
      splitter.hold()
      return false
    }

    receive(HEARTBEAT)
    expect(seen).toEqual([])

    splitter.resume()
    expect(seen).toEqual([Key.heartbeat])
  })

  test('a stop discards the waiting input', () => {
    const { splitter, pending } = held()

    splitter.stop()

    expect(splitter.isInPublish).toBe(false)
    expect(pending.bytes).toBe(0)
  })

  test('no frame passes an ordinary hold after the alarm', () => {
    const { splitter, alarm, receive, seen } = held()
    alarm.isSet = false
    splitter.resumePublishes()

    splitter.hold()
    receive(...Array(5).fill(creditOf(10)))

    expect(seen).toEqual(['publisher 1'])
  })
})

test('input waits until the last of several holds has ended', () => {
  const { splitter, receive, seen } = start()
  splitter.hold()
  splitter.hold()
  receive(HEARTBEAT)

  splitter.resume()
  expect(seen).toEqual([])

  splitter.resume()
  expect(seen).toEqual([Key.heartbeat])
})
