import { expect, test } from 'vitest'
import { missingFix } from './missing-fix.ts'

const RELEASES = [
  { version: '24.9.0', security: true },
  { version: '24.10.0', security: false },
  { version: '24.11.0', security: true },
  { version: '26.1.0', security: true },
]

test('a security release of the same line has to be taken once the platform has it', () => {
  const published = ['24.8.0', '24.9.0', '24.10.0', '26.1.0']
  expect(missingFix('24.9.0', RELEASES, published)).toEqual({ kind: 'notPublished', release: '24.11.0' })
  expect(missingFix('24.9.0', RELEASES, [...published, '24.11.0'])).toMatchObject({ version: '24.11.0' })
  // The platform's package skipped that release.
  expect(missingFix('24.10.0', RELEASES, [...published, '24.12.0'])).toMatchObject({ version: '24.12.0' })
  expect(missingFix('24.11.0', RELEASES, [...published, '24.12.0'])).toBeUndefined()
})

test('a patch release counts, because npm does not say whether it fixes a vulnerability', () => {
  expect(missingFix('24.11.0', RELEASES, ['24.11.0', '24.11.1', '24.12.0'])).toEqual({
    kind: 'published',
    version: '24.12.0',
    why: 'the fixes of 24.11.1, perhaps for security',
  })
  expect(missingFix('24.11.1', RELEASES, ['24.11.0', '24.11.1', '24.12.0'])).toBeUndefined()
})
