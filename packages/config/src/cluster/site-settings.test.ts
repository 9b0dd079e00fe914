import { expect, test } from 'vitest'
import { SITE } from './site-settings.ts'

test('a site name ignores letter case and surrounding whitespace', () => {
  expect(SITE.parse(' EU-West.1 \t')).toEqual({ ok: true, value: 'eu-west.1' })
})

test.each(['', ' ', 'two words', 'zürich', 'a/b', 'x'.repeat(64)])('the site name %j is refused', (text) => {
  expect(SITE.parse(text).ok).toBe(false)
})
