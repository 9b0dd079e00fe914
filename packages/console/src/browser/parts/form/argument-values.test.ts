import { expect, test } from 'vitest'
import { exactText, parseExact } from '../../text/exact-json.ts'
import { argumentTable, argumentValue, rowOf } from './argument-values.ts'

test('times and sizes are typed with units', () => {
  expect(argumentValue('duration', '5 min')).toBe(300_000)
  expect(argumentValue('bytes', '64 MiB')).toBe(67_108_864)
  expect(argumentValue('bytes', '1g')).toBe(1024 ** 3)
  expect(argumentValue('bytes', '12')).toBe(12)
  for (const [kind, text] of [
    ['duration', 'soon'],
    ['bytes', '5 apples'],
    ['count', '-1'],
    ['number', 'x'],
  ] as const)
    expect(argumentValue(kind, text)).toBeUndefined()
})

test('a validation error names the argument', () => {
  const rows = [{ id: 1, name: 'x-message-ttl', kind: 'duration', text: 'soon' } as const]
  expect(argumentTable(rows)).toMatchObject({ ok: false, problem: { field: 'x-message-ttl' } })
  const twice = [1, 2].map((id) => ({ id, name: 'a', kind: 'text', text: '' }) as const)
  expect(argumentTable(twice)).toMatchObject({ ok: false })
})

test('an unedited table is sent back unchanged', () => {
  const table = { 'max-length': 5, 'ha-params': ['a', 'b'], other: { x: 1 }, flag: true, text: '5', __proto__x: '' }
  const known = [{ name: 'ha-params', title: '', kind: 'list', help: '' } as const]
  const rows = Object.entries(table).map(([name, value], id) => rowOf(id, name, value, known))
  expect(argumentTable(rows)).toEqual({ ok: true, table })
})

test('a republished header keeps the digits of large and decimal numbers', () => {
  const text = '{"id":9007199254740993,"nested":{"price":1.0}}'
  const rows = Object.entries(Object(parseExact(text))).map(([name, value], id) => rowOf(id, name, value, []))
  const outcome = argumentTable(rows)
  expect(outcome.ok && exactText(outcome.table)).toBe(text)
})
