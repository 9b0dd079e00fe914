import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { FIXTURES } from './fixtures.ts'

test('every listed release has its fixtures', () => {
  const missing = FIXTURES.filter(({ file }) => !existsSync(file)).map(({ name }) => name)
  expect(missing, 'record them with recorder/record.ts').toEqual([])
})
