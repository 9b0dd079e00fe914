import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { encodeBodyFrames, encodeContentHeader } from '../content/content.ts'
import { encodeMethodFrame } from '../methods/method-codec.ts'
import { publishExchangeOffset } from '../methods/publish-reader.ts'
import { FRAME_BODY, FRAME_HEADER, FRAME_METHOD, HEARTBEAT_FRAME } from './frame.ts'
import { FrameScanner } from './frame-scanner.ts'

type Seen = { type: number; channel: number; payload: string }

function frame(type: number, channel: number, payload: Uint8Array, end = 0xce): Buffer {
  const head = Buffer.alloc(7)
  head[0] = type
  head.writeUInt16BE(channel, 1)
  head.writeUInt32BE(payload.length, 3)
  return Buffer.concat([head, payload, Buffer.from([end])])
}

/** Feeds each chunk in a buffer of its own, which is overwritten after the scan: nothing may be kept of it. */
function scan(scanner: FrameScanner, chunks: readonly Uint8Array[]): Seen[] {
  const seen: Seen[] = []
  for (const chunk of chunks) {
    const copy = Buffer.from(chunk)
    scanner.feed(copy, copy.length)
    while (scanner.next() !== 0) {
      const payload = scanner.buffer.toString('latin1', scanner.payloadStart, scanner.payloadEnd)
      seen.push({ type: scanner.type, channel: scanner.channel, payload })
    }
    copy.fill(0xaa)
  }
  return seen
}

function publish(channel: number, body: Uint8Array, bodyChannel = channel): Buffer {
  const writer = new ByteWriter()
  encodeMethodFrame(
    { kind: 'basic.publish', exchange: 'e', routingKey: 'key', mandatory: false, immediate: false },
    channel,
    writer,
  )
  encodeContentHeader({ deliveryMode: 2 }, body.length, channel, writer)
  encodeBodyFrames(body, bodyChannel, 131064, writer)
  return writer.toBuffer()
}

describe('frames', () => {
  const frames = [
    frame(1, 1, Buffer.from('method')),
    frame(2, 513, Buffer.from('')),
    frame(3, 7, Buffer.from('b'.repeat(40))),
  ]
  const bytes = Buffer.concat([...frames, HEARTBEAT_FRAME])
  const whole: Seen[] = [
    { type: 1, channel: 1, payload: 'method' },
    { type: 2, channel: 513, payload: '' },
    { type: 3, channel: 7, payload: 'b'.repeat(40) },
    { type: 8, channel: 0, payload: '' },
  ]

  test('whole frames are found in place', () => {
    const scanner = new FrameScanner()
    scanner.feed(bytes, bytes.length)
    expect(scanner.next()).toBe(FRAME_METHOD)
    expect(scanner.buffer).toBe(bytes)
  })

  test('the same frames are found wherever the octets are cut in two', () => {
    for (let cut = 0; cut <= bytes.length; cut += 1) {
      expect(scan(new FrameScanner(), [bytes.subarray(0, cut), bytes.subarray(cut)])).toEqual(whole)
    }
  })

  test('the same frames are found octet by octet', () => {
    expect(
      scan(
        new FrameScanner(),
        [...bytes].map((byte) => Buffer.from([byte])),
      ),
    ).toEqual(whole)
  })

  test('only the given range of a chunk is scanned', () => {
    const scanner = new FrameScanner()
    scanner.feed(Buffer.concat([Buffer.from('AMQP0091'), bytes, Buffer.from('garbage')]), 8 + bytes.length, 8)
    const types: number[] = []
    while (scanner.next() !== 0) types.push(scanner.type)
    expect(types).toEqual([1, 2, 3, 8])
    expect(scanner.pendingBytes).toBe(0)
  })

  test('any frames cut anywhere come out as they went in', async () => {
    const anyFrame = fc.record({
      type: fc.constantFrom(1, 2, 3),
      channel: fc.integer({ min: 0, max: 65535 }),
      payload: fc.uint8Array({ maxLength: 300 }),
    })
    await fc.assert(
      fc.property(fc.array(anyFrame, { maxLength: 8 }), fc.array(fc.nat(2000), { maxLength: 8 }), (list, cuts) => {
        const all = Buffer.concat(list.map((each) => frame(each.type, each.channel, each.payload)))
        const edges = [0, ...cuts.map((cut) => Math.min(cut, all.length)), all.length].sort((a, b) => a - b)
        const chunks = edges.slice(1).map((edge, i) => all.subarray(edges[i], edge))
        const expected = list.map((each) => ({
          type: each.type,
          channel: each.channel,
          payload: Buffer.from(each.payload).toString('latin1'),
        }))
        expect(scan(new FrameScanner(), chunks)).toEqual(expected)
      }),
    )
  })

  test('random octets never throw', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 10 }), (chunks) => {
        scan(new FrameScanner(), chunks)
      }),
      { numRuns: 2000 },
    )
  })
})

describe('illegal frames', () => {
  function errorText(bytes: Uint8Array, frameBytesMax = 131072): string | undefined {
    const whole = new FrameScanner(frameBytesMax)
    scan(whole, [bytes])
    const cut = new FrameScanner(frameBytesMax)
    scan(
      cut,
      [...bytes].map((byte) => Buffer.from([byte])),
    )
    expect(cut.error?.amqpError.text).toBe(whole.error?.amqpError.text)
    expect(whole.next()).toBe(0)
    return whole.error?.amqpError.text
  }

  test('a wrong end marker is shown with the payload', () => {
    expect(errorText(frame(1, 1, Buffer.from([0, 20, 0, 10, 0]), 0))).toBe(
      'FRAME_ERROR - type 1, all octets = <<0,20,0,10,0>>: {invalid_frame_end_marker,0}',
    )
  })

  test('an oversize frame is refused by its head alone', () => {
    expect(errorText(Buffer.from([3, 0, 1, 0, 3, 13, 64]))).toBe(
      'FRAME_ERROR - type 3, all octets = <<>>: {frame_too_large,200000,131064}',
    )
  })

  test('a payload may exceed frame_max less overhead by 8 octets, not by 9', () => {
    expect(errorText(frame(3, 1, Buffer.alloc(4096)), 4096)).toBeUndefined()
    expect(errorText(frame(3, 1, Buffer.alloc(4097)), 4096)).toContain('{frame_too_large,4097,4088}')
  })

  test('an unknown type is shown with at most 16 octets', () => {
    expect(errorText(frame(7, 1, Buffer.from('abc')))).toBe(
      'FRAME_ERROR - type 7, all octets = <<"abc">>: unknown_frame',
    )
    expect(errorText(frame(7, 1, Buffer.from('abcdefghijklmnopqrst')))).toBe(
      'FRAME_ERROR - type 7, first 16 octets = <<"abcdefghijklmnop">>: unknown_frame',
    )
  })

  test('a heartbeat belongs to channel 0 and has no payload', () => {
    expect(errorText(frame(8, 1, Buffer.from('')))).toBe('UNEXPECTED_FRAME - type 8, all octets = <<>>')
    expect(errorText(frame(8, 0, Buffer.from('x')))).toBe('FRAME_ERROR - type 8, all octets = <<"x">>: unknown_frame')
  })
})

describe('content of a publish', () => {
  test('is taken at once when it follows whole', () => {
    const bytes = Buffer.concat([publish(5, Buffer.from('hello')), publish(5, Buffer.from(''))])
    const scanner = new FrameScanner()
    scanner.feed(bytes, bytes.length)
    scanner.next()
    const start = publishExchangeOffset(scanner.payloadStart)
    expect(scanner.takeContent()).toBe(true)
    expect(scanner.bodyBytes).toBe(5)
    expect(bytes.toString('latin1', start, start + 6)).toBe('\u0001e\u0003key')
    expect(bytes.toString('latin1', scanner.contentEnd - 6, scanner.contentEnd)).toBe('hello\u00ce')
    expect(scanner.next()).toBe(FRAME_METHOD)
    expect(scanner.takeContent()).toBe(true)
    expect(scanner.bodyBytes).toBe(0)
    expect(scanner.contentEnd).toBe(bytes.length)
    expect(scanner.next()).toBe(0)
  })

  test('is left to the frame by frame way wherever it is cut', () => {
    const bytes = publish(5, Buffer.from('hello'))
    for (let cut = 1; cut < bytes.length; cut += 1) {
      const scanner = new FrameScanner()
      const types: number[] = []
      for (const part of [bytes.subarray(0, cut), bytes.subarray(cut)]) {
        scanner.feed(Buffer.from(part), part.length)
        while (scanner.next() !== 0) {
          types.push(scanner.type)
          if (scanner.type === FRAME_METHOD) expect(scanner.takeContent()).toBe(false)
        }
      }
      expect(types).toEqual([1, 2, 3])
    }
  })

  test('is not taken when its frames are of another channel, cut in several or wrongly ended', () => {
    const good = publish(5, Buffer.from('hello'))
    const wrongEnd = Buffer.from(good)
    wrongEnd[wrongEnd.length - 1] = 0
    const several = Buffer.concat([
      good.subarray(0, good.length - 13),
      frame(3, 5, Buffer.from('he')),
      frame(3, 5, Buffer.from('llo')),
    ])
    for (const bytes of [publish(5, Buffer.from('hello'), 6), wrongEnd, several]) {
      const scanner = new FrameScanner()
      scanner.feed(bytes, bytes.length)
      scanner.next()
      expect(scanner.takeContent()).toBe(false)
      expect(scanner.next()).toBe(2)
    }
  })

  test('is not taken when it uses the tolerance of frame_max', () => {
    for (const [bodyBytes, taken] of [
      [4088, true],
      [4089, false],
    ] as const) {
      const bytes = publish(5, Buffer.alloc(bodyBytes))
      const scanner = new FrameScanner(4096)
      scanner.feed(bytes, bytes.length)
      scanner.next()
      expect(scanner.takeContent()).toBe(taken)
    }
  })
})

describe('the fast path for the content of a publish', () => {
  function header(bodyBytes: number, payloadBytes = 14): Buffer {
    const payload = Buffer.alloc(payloadBytes)
    payload.writeUInt16BE(60)
    payload.writeUInt32BE(bodyBytes, 8)
    return payload
  }

  /** The last `unreadBytes` are in the buffer, as if from an earlier read, but are not fed. */
  function takes(frames: Buffer[], unreadBytes = 0): boolean {
    const chunk = Buffer.concat([frame(FRAME_METHOD, 1, Buffer.alloc(4)), ...frames])
    const scanner = new FrameScanner(4096)
    scanner.feed(chunk, chunk.length - unreadBytes)
    scanner.next()
    return scanner.takeContent()
  }

  test.each([
    ['the smallest header', [frame(FRAME_HEADER, 1, header(0))]],
    ['a header that fills frame_max', [frame(FRAME_HEADER, 1, header(0, 4088))]],
    ['a header and a body', [frame(FRAME_HEADER, 1, header(1)), frame(FRAME_BODY, 1, Buffer.of(1))]],
  ])('takes %s once the last byte has arrived', (_, frames) => {
    expect(takes(frames, 1)).toBe(false)
    expect(takes(frames)).toBe(true)
  })

  test.each([
    ['a body frame in place of the header', [frame(FRAME_BODY, 1, header(0))]],
    ['a header of another channel', [frame(FRAME_HEADER, 2, header(0))]],
    ['a header without complete flags', [frame(FRAME_HEADER, 1, header(0, 13)), HEARTBEAT_FRAME]],
    ['a header over frame_max', [frame(FRAME_HEADER, 1, header(0, 4089))]],
    ['a header with a wrong end marker', [frame(FRAME_HEADER, 1, header(0), 0)]],
    ['a method in place of the body', [frame(FRAME_HEADER, 1, header(1)), frame(FRAME_METHOD, 1, Buffer.of(1))]],
    [
      'a longer body that contains an end marker',
      [frame(FRAME_HEADER, 1, header(1)), frame(FRAME_BODY, 1, Buffer.of(1, 0xce))],
    ],
  ])('does not take %s', (_, frames) => {
    expect(takes(frames)).toBe(false)
  })
})

test('trim keeps an incomplete frame', () => {
  const scanner = new FrameScanner()
  const bytes = frame(FRAME_BODY, 1, Buffer.from('body'))
  scan(scanner, [bytes.subarray(0, 9)])

  scanner.trim()

  expect(scan(scanner, [bytes.subarray(9)])).toEqual([{ type: FRAME_BODY, channel: 1, payload: 'body' }])
})

test('the buffer for split frames is reused until trim frees it', () => {
  const scanner = new FrameScanner()
  const bytes = frame(FRAME_BODY, 1, Buffer.alloc(2000))
  function bufferOfSplitFrame(): Buffer {
    scan(scanner, [bytes.subarray(0, 9)])
    scanner.feed(bytes, bytes.length, 9)
    scanner.next()
    return scanner.buffer
  }
  const first = bufferOfSplitFrame()
  expect(bufferOfSplitFrame()).toBe(first)

  scanner.trim()
  expect(bufferOfSplitFrame()).not.toBe(first)
})

test('frame type 0 is unknown', () => {
  const scanner = new FrameScanner()

  scan(scanner, [frame(0, 1, Buffer.of(1))])

  expect(scanner.error?.kind).toBe('unknownFrame')
})

test('an oversized frame with a split head is reported with its channel, and is not buffered', () => {
  const scanner = new FrameScanner()
  const bytes = frame(FRAME_BODY, 7, Buffer.alloc(5000))

  scan(scanner, [bytes.subarray(0, 3), bytes.subarray(3)])

  expect(scanner.error).toMatchObject({ kind: 'frameTooLarge', channel: 7 })
  expect(scanner.pendingBytes).toBe(0)
})

test('a scanned chunk is no longer referenced as the current frame', () => {
  const scanner = new FrameScanner()

  scan(scanner, [HEARTBEAT_FRAME])

  expect(scanner.type).toBe(0)
  expect(scanner.buffer.length).toBe(0)
})

describe('a repeated publish', () => {
  function publishTo(routingKey: string): Buffer {
    const writer = new ByteWriter()
    const method = { kind: 'basic.publish', exchange: 'x', routingKey, mandatory: false, immediate: false } as const
    encodeMethodFrame(method, 1, writer)
    encodeContentHeader({}, 4, 1, writer)
    encodeBodyFrames(Buffer.from('body'), 1, 4_088, writer)
    return writer.toBuffer()
  }

  /** The chunk does not begin at the start of its memory, like one from Node's pool. */
  function afterFirstContent(first: Buffer, second: Buffer): FrameScanner {
    const chunk = Buffer.concat([Buffer.alloc(3), first, second]).subarray(3)
    const scanner = new FrameScanner()
    scanner.feed(chunk, chunk.length)
    scanner.next()
    scanner.takeContent()
    return scanner
  }

  test.each(['', 'a', 'ab', 'abc'])('with the key "%s" has every byte of the first method frame', (key) => {
    const first = publishTo(key)
    expect(afterFirstContent(first, first).isPublishRepeated, 'the same frame').toBe(true)

    for (let at = 0; at < 8 + first.readUInt32BE(3); at += 1) {
      const second = Buffer.from(first)
      second[at] ^= 1
      expect(afterFirstContent(first, second).isPublishRepeated, `another byte at ${at}`).toBe(false)
    }
  })

  test('is consumed with its content, and can be put back', () => {
    const publish = publishTo('key')
    const scanner = afterFirstContent(publish, publish)

    expect(scanner.takeRepeatedPublish()).toBe(true)
    expect(scanner.contentEnd).toBe(2 * publish.length)
    expect(scanner.isPublishRepeated, 'at the end of the chunk').toBe(false)

    scanner.putBackPublish()
    expect(scanner.unreadBytes).toBe(publish.length)
  })

  test('stays unread if its content is incomplete', () => {
    const publish = publishTo('key')
    const scanner = afterFirstContent(publish, publish.subarray(0, -1))

    expect(scanner.takeRepeatedPublish()).toBe(false)
    expect(scanner.unreadBytes).toBe(publish.length - 1)
  })
})
