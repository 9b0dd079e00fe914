import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { definitionLabel, parseDefinitions, predatesStrictPriorities, withObjects } from './definition-document.ts'

test('a file that is no valid text is refused', () => {
  expect(parseDefinitions(Uint8Array.of(0x7b, 0xc3, 0x28, 0x7d))).toEqual(fail(expect.stringContaining('UTF-8')))
})

test.each([
  ['3.13.7', true],
  ['4.2.9', true],
  ['4.3.0', false],
  ['5.0.0', false],
  [undefined, false],
  [3, false],
])('RabbitMQ %j predates strict priorities: %s', (version, predates) => {
  expect(predatesStrictPriorities({ rabbitmq_version: version })).toBe(predates)
})

test("a quorum queue in Warren's export has strict priorities only if it says so", () => {
  expect(predatesStrictPriorities({ product_name: 'Warren' })).toBe(true)
})

test.each([{ list: [] }, { list: ['ab'] }, { list: [[1, 2]] }, { list: [['a', 1, 2]] }])(
  '%j has no list of pairs, and is unchanged',
  (value) => {
    expect(withObjects(value)).toEqual(value)
  },
)

test.each([
  ['queues', { name: 'q', source: 's', destination: 'd', user: 'u', component: 'c' }, "queue 'q'"],
  ['bindings', { source: 's' }, 'entry 1 of "bindings"'],
  ['permissions', {}, 'entry 1 of "permissions"'],
  ['parameters', { name: 'p' }, "parameter 'p'"],
])('in %s, %j is labelled %s', (section, item, label) => {
  expect(definitionLabel(section, item, 0)).toBe(label)
})
