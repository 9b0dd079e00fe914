import { expect, test } from 'vitest'
import { bytesOf, compressionOf, decodedText, hexDump, lineBlocks } from './payload.ts'

test('only valid UTF-8 is decoded as text', () => {
  const bytes = bytesOf(Buffer.from('Grüße 🐇').toString('base64'))
  expect(decodedText(bytes, true)).toBe('Grüße 🐇')
  expect(decodedText(bytes.subarray(0, bytes.length - 2), false)).toBe('Grüße ')
  expect(decodedText(new Uint8Array([0xff, 0x00]), true)).toBeUndefined()
})

test('binary data is shown as a hex dump', () => {
  expect(hexDump(new TextEncoder().encode('Hello\n'))).toBe(`00000000  48 65 6c 6c 6f 0a${' '.repeat(32)}Hello.`)
})

test('a long text is split after every 200th line, and no character is lost', () => {
  const lines = (count: number): string => 'line\n'.repeat(count)
  expect(lineBlocks(`${lines(401)}the end`)).toEqual([lines(200), lines(200), 'line\nthe end'])
  expect(lineBlocks(lines(200))).toEqual([lines(200)])
  expect(lineBlocks('')).toEqual([])
})

test('compression is detected from the content encoding or the magic number', () => {
  expect(compressionOf('GZIP', new Uint8Array())).toBe('gzip')
  expect(compressionOf(undefined, new Uint8Array([0x1f, 0x8b, 8]))).toBe('gzip')
  expect(compressionOf('utf-8', new Uint8Array([1]))).toBeUndefined()
})
