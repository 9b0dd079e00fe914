import { expect, test } from 'vitest'
import { isTaken } from './taken-keys.ts'

test.each(['constructor', '__proto__'])('%s is an unknown key', (key) => {
  expect(isTaken(key, 'true')).toBe(false)
})
