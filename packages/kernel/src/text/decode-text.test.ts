import { expect, test } from 'vitest'
import { decodeText } from './decode-text.ts'

const TEXT = '{"name":\r\n"grüße \u{1F407} \uFFFD"}'

test.each(['', '\uFEFF'])('UTF-8 and both byte orders of UTF-16 give the same text (mark: %j)', (mark) => {
  const text = mark + TEXT
  for (const bytes of [Buffer.from(text), Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()])
    expect(decodeText(bytes)).toEqual({ ok: true, value: TEXT })
})

test('empty input is empty text', () => {
  expect(decodeText(new Uint8Array(0))).toEqual({ ok: true, value: '' })
})

test('Latin-1 is refused with its line, also after a genuine replacement character', () => {
  const bytes = Buffer.concat([Buffer.from('\uFEFFa\uFFFD\r\nb\n'), Buffer.from('gr\xfc\xdfe\nc', 'latin1')])
  expect(decodeText(bytes)).toEqual({
    ok: false,
    error: { line: 3, message: 'invalid UTF-8 at line 3: save the text as UTF-8' },
  })
})

test('UTF-16 with an unpaired surrogate or half a character is refused with its line', () => {
  expect(decodeText(Buffer.from('\uFEFFa\nb\ud800c\n', 'utf16le').swap16())).toMatchObject({ error: { line: 2 } })
  expect(decodeText(Buffer.from('\uFEFFa\n\nb', 'utf16le').subarray(0, -1))).toMatchObject({ error: { line: 3 } })
})

test.each([
  ['3100', '1'],
  ['0031', '1'],
  ['00', '\0'],
  ['0000', '\0\0'],
])('the short input %s is UTF-16 only if one of its two bytes is zero', (digits, value) => {
  expect(decodeText(Buffer.from(digits, 'hex'))).toEqual({ ok: true, value })
})

test.each(['ff61', 'fe61', '61ff', '61fe'])('half a byte order mark (%s) is invalid UTF-8', (digits) => {
  expect(decodeText(Buffer.from(digits, 'hex')).error?.message).toContain('invalid UTF-8')
})
