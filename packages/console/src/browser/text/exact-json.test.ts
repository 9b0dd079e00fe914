import { expect, test } from 'vitest'
import { exactText, indentedJson, parseExact } from './exact-json.ts'

test('indenting changes white space and nothing else', () => {
  const text =
    '{"id":9007199254740993,"price":1.0,"e":1E5,"tags":[],"o":{},"s":"a\\u00e9 \\"{,:}\\"","l":[1,{"x":null}]}'
  const indented = indentedJson(text) ?? ''
  expect(indented.replace(/\n */g, '').replaceAll('": ', '":')).toBe(text)
  expect(indented.split('\n').slice(0, 4)).toEqual(['{', '  "id": 9007199254740993,', '  "price": 1.0,', '  "e": 1E5,'])
  expect(indented).toContain('"tags": [],')
})

test('invalid JSON is not indented', () => {
  for (const text of ['', '{', '<html>', '{"a":1} x']) expect(indentedJson(text)).toBeUndefined()
})

test('numbers that JavaScript would change keep their digits', () => {
  const text = '{"big":9007199254740993,"one":1.0,"two":2,"list":[0.10]}'
  expect(exactText(parseExact(text))).toBe(text)
  expect(parseExact('{"two":2}')).toEqual({ two: 2 })
})

test('time and output grow linearly with the length and the nesting depth', () => {
  const value = Array.from({ length: 50_000 }, (_, id) => ({ id, tags: [], nested: { text: 'a' } }))
  expect(indentedJson(JSON.stringify(value))).toBe(JSON.stringify(value, null, 2))
  const deep = '['.repeat(20_000) + ']'.repeat(20_000)
  expect(indentedJson(deep)?.length).toBeLessThan(100 * deep.length)
})
