import { expect, test } from 'vitest'
import { streamArguments } from './stream-arguments.ts'

function convert(name, text) {
  const reported = []
  const table = streamArguments(new Map([[name, text]]), (setting) => reported.push(setting))
  return { reported, value: table.find((entry) => entry.name === `x-${name}`)?.value.value }
}

test.each([
  ['max-age', '007D', '7D'],
  ['max-length-bytes', '1000', 1_000],
  ['max-length-bytes', '9007199254740993', 9_007_199_254_740_993n],
  ['max-length-bytes', 'many', 'many'],
  ['initial-cluster-size', '-1', -1],
  ['stream-compaction-key', '12', '12'],
  ['unknown', '1', undefined],
])('the setting %s=%s gives the argument %s', (name, text, value) => {
  expect(convert(name, text)).toEqual({ reported: [], value })
})

test.each([
  ['max-age', '7d'],
  ['max-age', '0s'],
  ['max-length-bytes', '-1'],
])('the setting %s=%s is reported and ignored', (name, text) => {
  expect(convert(name, text)).toEqual({ reported: [name], value: undefined })
})
