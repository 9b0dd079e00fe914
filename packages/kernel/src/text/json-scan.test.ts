import { expect, test } from 'vitest'
import { scanJson } from './json-scan.ts'

test('a scan reports the length of long arrays only', () => {
  const members = Array.from({ length: 100 }, (_, index) => index)
  const text = JSON.stringify([members, [1], { ...members }])

  const scan = scanJson(text, { depthMax: 2, valuesMax: 1000, costlyMax: 1000 }, true)

  expect([...scan.value.longArrays]).toEqual([[1, 100]])
})
