import { expect, test } from 'vitest'
import { memoryRefusalOf, memoryRefusalText } from './memory-uses.ts'

test.each([{}, { vhost: "anna's" }])('a refusal with %j can be read back from its text', (fields) => {
  const refusal = { kind: 'memoryLimit', use: 'queue', max: 100, ...fields }

  expect(memoryRefusalOf(memoryRefusalText(refusal))).toEqual(refusal)
})
