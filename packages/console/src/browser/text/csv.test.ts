import { expect, test } from 'vitest'
import { csvOf, fileName } from './csv.ts'

test('cells that look like formulas are escaped', () => {
  const text = csvOf(
    ['name', 'ready'],
    [
      ['=HYPERLINK("x")', -5],
      ['+1', undefined],
      ['a,"b"', true],
      ['@x', null],
    ],
  )
  expect(text).toBe('name,ready\r\n"\'=HYPERLINK(""x"")",-5\r\n\'+1,\r\n"a,""b""",true\r\n\'@x,\r\n')
})

test('downloads have names of safe characters', () => {
  expect(fileName(['../../etc/passwd', 'a b<c>'], 'json')).toBe('etc-passwd-a-b-c.json')
  expect(fileName(['…'], 'csv')).toBe('warren.csv')
})
