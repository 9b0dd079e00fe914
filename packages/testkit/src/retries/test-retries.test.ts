import { expect, test } from 'vitest'
import { filesToRetry } from './test-retries.ts'

const racing = (file, title = 'a test') => ({ file, title, hasRealProcesses: true })

test('each failed file of real processes runs once more', () => {
  const failures = [racing('a.test.ts', 'one'), racing('a.test.ts', 'two'), racing('b.test.ts')]
  expect(filesToRetry(failures)).toEqual(['a.test.ts', 'b.test.ts'])
})

test('a failed unit test is final, also beside a test of real processes', () => {
  expect(filesToRetry([racing('a.test.ts'), { file: 'b.test.ts', title: 'unit', hasRealProcesses: false }])).toEqual([])
})

test('an error outside every test file is final', () => {
  expect(filesToRetry([racing('a.test.ts'), racing(undefined)])).toEqual([])
})
