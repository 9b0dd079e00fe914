import { type PlainTable, plainToTable, TABLE_DEPTH_MAX } from '@warren/codec'
import { expect, test } from 'vitest'
import { addUser, guest, setPermissions } from '../builders.arbitrary.ts'
import { declareExchange, declareQueue, queueName, table } from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import { validateCommand } from './validate-command.ts'
import { jsonProblem, tableProblem } from './value-problems.ts'

const INVALID_TEXT = '\ud83d'

function nestedObject(depth: number): PlainTable {
  return depth === 1 ? {} : { inner: nestedObject(depth - 1) }
}

function formerNames(count: number): Command {
  const names = Array.from({ length: count }, (_, i) => queueName(`q${i}`))
  return declareQueue('q', { former: { names, declarations: [], original: [], reorderedAt: 0 } })
}

test('tables and JSON may be nested up to the limit', () => {
  expect(tableProblem(plainToTable(nestedObject(TABLE_DEPTH_MAX)))).toBeUndefined()
  expect(jsonProblem(nestedObject(TABLE_DEPTH_MAX))).toBeUndefined()
})

test('an invalid value is found after valid ones', () => {
  const fields = { first: 1, second: ['valid', INVALID_TEXT] }

  expect(tableProblem(plainToTable(fields))).toContain('unpaired surrogate')
  expect(jsonProblem(fields)).toContain('unpaired surrogate')
})

test.each([
  [-128, true],
  [-129, false],
  [1.5, false],
])('%d fits a signed byte: %s', (value, fits) => {
  expect(tableProblem(table({ a: { type: 'byte', value } })) === undefined).toBe(fits)
})

test('a JSON number beyond the range of a double is refused', () => {
  expect(jsonProblem(JSON.parse('1e999'))).toContain('out of range')
})

test('a long key is abbreviated in the error', () => {
  expect(tableProblem(plainToTable({ ['k'.repeat(1000)]: 1 }))?.length).toBeLessThan(255)
})

test.each<[string, number, (size: number) => Command]>([
  ['former names', 8, formerNames],
  ['tags', 256, (size) => ({ ...addUser('u'), tags: Array(size).fill('t') })],
  ['a pattern', 2048, (size) => setPermissions(guest, 'x'.repeat(size))],
  ['an exchange name in a policy', 255, (size) => setPolicy('p', '', { 'dead-letter-exchange': 'x'.repeat(size) })],
])('the limit for %s is %i', (_, limit, command) => {
  expect(validateCommand(command(limit)).ok).toBe(true)
  expect(validateCommand(command(limit + 1)).ok).toBe(false)
})

test.each([
  declareExchange(''),
  setPolicy('p', '', {
    'trace-sampling-rate': 0.5,
    'dead-letter-exchange': true,
    'federation-upstream': 'x'.repeat(300),
  }),
  declareQueue('q', { arguments: table({ a: { type: 'long', value: 1n } }) }),
])('$kind passes with values that no limit concerns', (command) => {
  expect(validateCommand(command).ok).toBe(true)
})

test.each([
  ['must not contain a line break', declareQueue('a\rb')],
  ['cannot be stored', declareQueue('q', { quorumDefaults: { priorities: 3 } })],
])('an invalid declaration reports that it %s', (text, command) => {
  expect(validateCommand(command)).toMatchObject({ error: { problem: expect.stringContaining(text) } })
})
