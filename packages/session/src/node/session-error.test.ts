import { InvariantError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { sessionErrorOf } from './session-error.ts'

test("a failed assertion never becomes a client's error", () => {
  expect(() => sessionErrorOf(new InvariantError('broken'))).toThrow(InvariantError)
})
