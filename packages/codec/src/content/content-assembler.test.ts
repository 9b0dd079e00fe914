import { describe, expect, test } from 'vitest'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { ReplyCode } from '../errors/reply-code.ts'
import { encodeProperties } from './basic-properties.ts'
import { BODY_PAYLOAD_BYTES_MAX, encodeContent } from './content.ts'
import { ContentAssembler } from './content-assembler.ts'

const ADDRESS = Buffer.from('\u0001e\u0003key\u0000', 'latin1')

function headerPayload(bodyBytes: number, classId = 60): Buffer {
  const writer = new ByteWriter()
  writer.u16(classId)
  writer.u16(0)
  writer.u64(bodyBytes)
  encodeProperties({ deliveryMode: 2 }, writer)
  return writer.toBuffer()
}

function assemble(assembler: ContentAssembler, body: Buffer, pieceBytes: number): Buffer {
  assembler.begin(ADDRESS, 0, ADDRESS.length - 1)
  const header = headerPayload(body.length)
  expect(assembler.header(header, 0, header.length)).toBeUndefined()
  for (let start = 0; start < body.length; start += pieceBytes) {
    expect(assembler.isComplete).toBe(false)
    expect(assembler.body(body, start, Math.min(start + pieceBytes, body.length))).toBeUndefined()
  }
  expect(assembler.isComplete).toBe(true)
  return assembler.buffer.subarray(0, assembler.length)
}

describe('an assembled message', () => {
  test('does not depend on how the body was cut', () => {
    const assembler = new ContentAssembler()
    const sizes = [0, 1, BODY_PAYLOAD_BYTES_MAX - 1, BODY_PAYLOAD_BYTES_MAX, BODY_PAYLOAD_BYTES_MAX + 1, 700000]
    for (const size of sizes) {
      const body = Buffer.alloc(size, 'abcdefghijk')
      const writer = new ByteWriter()
      encodeContent({ exchange: 'e', routingKey: 'key', properties: { deliveryMode: 2 }, body }, writer)
      for (const pieceBytes of [4088, 65536, BODY_PAYLOAD_BYTES_MAX, BODY_PAYLOAD_BYTES_MAX + 8]) {
        expect(assemble(assembler, body, pieceBytes).equals(writer.view())).toBe(true)
      }
    }
  })

  test('says which frame it waits for', () => {
    const assembler = new ContentAssembler()
    expect(assembler.awaits).toBe('method')
    assembler.begin(ADDRESS, 0, ADDRESS.length - 1)
    expect(assembler.awaits).toBe('header')
    assembler.header(headerPayload(2), 0, headerPayload(2).length)
    expect(assembler.awaits).toBe('body')
    expect(assembler.properties.isPersistent).toBe(true)
    assembler.body(Buffer.from('ab'), 0, 2)
    expect(assembler.awaits).toBe('method')
  })

  test('does not take memory for a size that was only announced', () => {
    const assembler = new ContentAssembler()
    assembler.begin(ADDRESS, 0, ADDRESS.length - 1)
    const header = headerPayload(128 * 1024 * 1024)
    assembler.header(header, 0, header.length)
    expect(assembler.buffer.length).toBeLessThan(1024 * 1024)
    assembler.abandon()
    expect(assembler.awaits).toBe('method')
  })
})

test.each([70_000, 250_000, 100_000_000])('a header that announces %i bytes allocates little', (bodyBytes) => {
  const assembler = new ContentAssembler({ takeAdoptable: (bytes) => Buffer.allocUnsafeSlow(bytes), unpin: () => {} })
  assembler.begin(ADDRESS, 0, ADDRESS.length - 1)
  const header = headerPayload(bodyBytes)
  assembler.header(header, 0, header.length)
  assembler.body(Buffer.alloc(100), 0, 100)
  expect(assembler.buffer.length).toBeLessThan(20_000)
})

describe('a message is refused', () => {
  test('when its header is of another class', () => {
    const assembler = new ContentAssembler()
    assembler.begin(ADDRESS, 0, ADDRESS.length - 1)
    const header = headerPayload(1, 20)
    const error = assembler.header(header, 0, header.length)
    expect(error?.text).toBe('UNEXPECTED_FRAME - expected content header for class 60, got one for class 20 instead')
    expect([error?.classId, error?.methodId]).toEqual([60, 40])
  })

  test('when its properties do not fill the header', () => {
    const header = headerPayload(1)
    for (let end = 0; end < header.length; end += 1) {
      const assembler = new ContentAssembler()
      assembler.begin(ADDRESS, 0, ADDRESS.length - 1)
      expect(assembler.header(header, 0, end)?.code).toBe(502)
    }
  })

  test('when more body comes than was announced', () => {
    const assembler = new ContentAssembler()
    assembler.begin(ADDRESS, 0, ADDRESS.length - 1)
    assembler.header(headerPayload(3), 0, headerPayload(3).length)
    expect(assembler.body(Buffer.from('abcd'), 0, 4)?.code).toBe(501)
  })
})

function beginBody(assembler: ContentAssembler, announcedBytes: number, sentBytes: number): void {
  const header = headerPayload(announcedBytes)
  assembler.begin(ADDRESS, 0, ADDRESS.length - 1)
  assembler.header(header, 0, header.length)
  assembler.body(Buffer.alloc(sentBytes), 0, sentBytes)
}

test.each([
  [1, ReplyCode.syntaxError, 'longer than its frame'],
  [2, ReplyCode.unexpectedFrame, 'got one for class 50'],
  [4, ReplyCode.unexpectedFrame, 'got non content header frame'],
])('the error for a header of %i bytes does not depend on the bytes after it', (bytes, code, text) => {
  const assembler = new ContentAssembler()
  assembler.begin(ADDRESS, 0, ADDRESS.length - 1)

  const error = assembler.header(Buffer.of(0, 0, 0, 0, 50, 0, 1), 3, 3 + bytes)

  expect(error.code).toBe(code)
  expect(error.text).toContain(text)
})

test('an abandoned message frees its memory and does not affect the next one', () => {
  const assembler = new ContentAssembler()
  const body = Buffer.from('next')
  beginBody(assembler, 100, 10)

  assembler.abandon()

  expect(assembler.length).toBe(0)
  expect(assembler.buffer.length).toBe(0)
  expect(assemble(assembler, body, 4)).toEqual(assemble(new ContentAssembler(), body, 4))
})

test.each([
  [1000, true],
  [2_000_000, false],
])('the buffer of a message of %i bytes is reused: %s', (bytes, expected) => {
  const assembler = new ContentAssembler()
  beginBody(assembler, bytes, bytes)
  const { buffer } = assembler

  beginBody(assembler, 1000, 1000)

  expect(assembler.buffer === buffer).toBe(expected)
})

describe('a borrowed buffer', () => {
  function withPool() {
    const pinned = new Set<Buffer>()
    const assembler = new ContentAssembler({
      takeAdoptable(bytes) {
        const buffer = Buffer.alloc(bytes)
        pinned.add(buffer)
        return buffer
      },
      unpin: (buffer) => expect(pinned.delete(buffer), 'only a pinned buffer is unpinned').toBe(true),
    })
    return { assembler, pinned }
  }

  test('is not taken for a large size that is only announced', () => {
    const { assembler, pinned } = withPool()

    beginBody(assembler, 10_000_000, 50_000)

    expect(pinned.size).toBe(0)
  })

  test('is returned when its message is abandoned', () => {
    const { assembler, pinned } = withPool()
    beginBody(assembler, 200_000, 100_000)
    expect(pinned.size).toBe(1)

    assembler.abandon()

    expect(pinned.size).toBe(0)
  })

  test('belongs to the caller after it is handed over', () => {
    const { assembler, pinned } = withPool()
    beginBody(assembler, 200_000, 200_000)

    expect(assembler.handOver()).toBe(true)
    expect(assembler.length).toBe(0)

    assembler.abandon()
    expect(pinned.size).toBe(1)
  })

  test('is not taken for the header of the next message', () => {
    const { assembler, pinned } = withPool()
    beginBody(assembler, 200_000, 0)
    assembler.abandon()

    beginBody(assembler, 200_000, 0)

    expect(pinned.size).toBe(0)
  })
})
