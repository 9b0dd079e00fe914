import { expect, test } from 'vitest'
import { parseJson, parseTrustedJson, stringifyJson } from './exact-json.ts'

test('64-bit integers keep their digits in both directions', () => {
  const text =
    '[9007199254740991,9007199254740993,-9223372036854775808,9223372036854775807,100000000000000000000,1.5,1e+30]'
  const value = [9007199254740991, 9007199254740993n, -(2n ** 63n), 2n ** 63n - 1n, 1e20, 1.5, 1e30]
  expect(parseJson(text)).toEqual({ ok: true, value })
  expect(parseTrustedJson(text)).toEqual(value)
  expect(stringifyJson(value)).toBe(text)
})

test.each(['9223372036854775809', '1e400', '-1e400', '7'.repeat(100_000)])(
  'a number too large is refused (%#)',
  (text) => {
    expect(parseJson(`[${text}]`)).toMatchObject({ error: { kind: 'badNumber', column: 2 } })
  },
)

test.each(['"\\ud800"', '"\\udc00\\ud800"', '{"a\\uD83Dx":1}', '"\ud800"'])('%j is not valid Unicode', (text) => {
  expect(parseJson(text)).toMatchObject({ error: { kind: 'badText' } })
})

test('a syntax error names its line and column', () => {
  expect(parseJson('{\r\n  "a": 1,\r\n  }')).toMatchObject({
    error: {
      kind: 'syntax',
      message: 'invalid JSON: expected a key in double quotes at line 3, column 3: remove the comma before it',
    },
  })
  expect(parseJson('[1')).toMatchObject({
    error: { message: "invalid JSON: expected ',' or ']' but the text ends at line 1, column 3" },
  })
})

test('the limits hold exactly, and the scan stops where one is exceeded', () => {
  expect(parseJson('[[1]]', { depthMax: 2, valuesMax: 3 }).ok).toBe(true)
  expect(parseJson('[[[1]]]', { depthMax: 2 })).toMatchObject({ error: { kind: 'tooDeep', column: 3 } })
  expect(parseJson('[1,2,3]', { valuesMax: 3 })).toMatchObject({ error: { kind: 'tooManyValues', column: 6 } })
  expect(parseJson('['.repeat(5_000_000))).toMatchObject({ error: { kind: 'tooDeep', column: 129 } })
})

test.each(['[[],{},0,""]', '{"a":{"a":0,"a":1}}', '{"a":0,"b":0}', '[9007199254740993,9007199254740993,1]'])(
  '%s has three costly parts',
  (text) => {
    expect(parseJson(text, { costlyMax: 3 }).ok).toBe(true)
    expect(parseJson(text, { costlyMax: 2 })).toMatchObject({ error: { kind: 'tooManyValues' } })
  },
)

test('long strings do not exhaust the stack', () => {
  const value = ['x'.repeat(20_000_000), '\n\u{1F407}'.repeat(500_000)]
  expect(parseJson(JSON.stringify(value)).ok).toBe(true)
})

test.each(['1', '9007199254740993'])('__proto__ is an ordinary key (beside %s)', (number) => {
  const text = `{"__proto__":{"admin":${number}}}`
  const parsed = parseJson(text)
  expect(parsed.ok && Object.getPrototypeOf(parsed.value)).toBe(Object.prototype)
  expect(parsed.ok && stringifyJson(parsed.value)).toBe(text)
})

test('after any one edit of a document, the scan and JSON.parse agree on its syntax', () => {
  const document = '{"a": [1, -0.5e+3, true, null, {}], "b\\n\\u00e9é": {"c": "", "d": [false]}}'
  for (let at = 0; at <= document.length; at += 1) {
    for (const inserted of ['', ...'{}[]",:\\0-.eu \n\0\u00a0']) {
      for (const removed of [0, 1]) {
        const text = document.slice(0, at) + inserted + document.slice(at + removed)
        const parsed = parseJson(text)
        if (parsed.ok) expect(parsed.value).toEqual(JSON.parse(text))
        else expect(() => JSON.parse(text), text).toThrow(SyntaxError)
      }
    }
  }
})

test('a document with a large integer otherwise has the value that JSON.parse gives', () => {
  const long = JSON.stringify(Array.from({ length: 40 }, (_, at) => at / 2))
  const document = `{"a": [1, -0, 5e+3, true, false, null, {}, []], "b\\"\\\\": {"1": ",:]", "d": 1, "d": ${long}}}`
  for (let at = 0; at <= document.length; at += 1) {
    for (const inserted of ['', ...'{}[]",:\\0-.e \n']) {
      const text = document.slice(0, at) + inserted + document.slice(at + 1)
      if (!parseJson(text).ok) continue
      expect(parseJson(`[-9007199254740993,${text}]`), text).toEqual({
        ok: true,
        value: [-9007199254740993n, JSON.parse(text)],
      })
    }
  }
})

test('the 64-bit range ends exactly at its limits', () => {
  for (const text of ['9223372036854775808', '-9223372036854775809'])
    expect(parseJson(text)).toMatchObject({ error: { kind: 'badNumber' } })
})

test('literals and escapes are parsed beside a large integer', () => {
  expect(parseJson('[9007199254740993,null,true,false,"a\\"b"]').value).toEqual([
    9007199254740993n,
    null,
    true,
    false,
    'a"b',
  ])
})

test.each([
  ['"\\ud83d\\udc07"', '\u{1f407}'],
  ['1.0E30', 1e30],
  ['-0', -0],
])('%s is valid JSON', (text, value) => {
  expect(parseJson(text)).toEqual({ ok: true, value })
})

test('the largest safe integer does not count towards the limit for large integers', () => {
  expect(parseJson('9007199254740991', { costlyMax: 0 }).ok).toBe(true)
})

test.each([
  ['```json', 'a value at line 1, column 1: remove the Markdown code fence'],
  ['[NaN]', 'a value at line 1, column 2: JSON has only finite numbers'],
  ['[1,x]', 'a value at line 1, column 4'],
  ['{"a":}', 'a value at line 1, column 6'],
  ['[\rx]', 'a value at line 2, column 1'],
  ['"\\x"', 'a valid escape sequence at line 1, column 2'],
  ['"a\n"', 'a closing quote at line 1, column 3'],
])('the error for %j names the position, and a cause only if one is likely', (text, expected) => {
  expect(parseJson(text).error?.message).toBe(`invalid JSON: expected ${expected}`)
})

test('an exceeded limit is reported without a hint about syntax', () => {
  expect(parseJson('[1,]', { valuesMax: 2 }).error?.message).toBe(
    'JSON exceeds the limit of 2 values at line 1, column 4',
  )
})
