import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { JSON_VALUES_MAX, listOf, parseBoundedJson } from './bounded-json.ts'
import { encodeRecord, RecordReader } from './records.ts'

function read(head: object) {
  const pieces = [encodeRecord(head)]
  return new RecordReader(async () => pieces.pop(), 0).next()
}

test('a head with too many values is refused before it is parsed', async () => {
  const head = { kind: 'end', messages: 0, skipped: Array(JSON_VALUES_MAX).fill(0) }
  const parse = vi.spyOn(JSON, 'parse')
  const error = await read(head).catch(({ message }) => message)
  const parsedLengths = parse.mock.calls.map(([text]) => text.length)
  parse.mockRestore()
  expect(error).toContain('its head is malformed, or has more than 1200000 values')
  expect(parsedLengths.filter((length) => length > JSON_VALUES_MAX)).toEqual([])
})

test('punctuation in strings is not counted', () => {
  const text = `"\\${',[{'.repeat(JSON_VALUES_MAX / 2)}`
  expect(parseBoundedJson(JSON.stringify([text]))?.[0].length).toBe(text.length)
})

test('the validation of a list ends at its first invalid item', () => {
  const isValid = vi.fn((value) => value < 2)
  const list = listOf(z.number().refine(isValid))
  expect(list.safeParse([1, 2, 3, 4]).success).toBe(false)
  expect(isValid).toHaveBeenCalledTimes(2)
  expect(list.safeParse([0, 1]).data).toEqual([0, 1])
  expect(list.safeParse('01').success).toBe(false)
})

test('arrays, objects and the values after an escaped quote all count towards the limit', () => {
  const depth = JSON_VALUES_MAX - 2
  const text = `["a\\"",{"k":${'['.repeat(depth)}${']'.repeat(depth)}}]`

  expect(typeof parseBoundedJson(text)).toBe('undefined')
})

test('white space does not count towards the limit', () => {
  expect(parseBoundedJson(`[${' '.repeat(JSON_VALUES_MAX)}1]`)).toEqual([1])
})
