import { expect, test } from 'vitest'
import { asSmallInteger } from './small-integer.ts'

test.each([0, 1, -1, 2 ** 31 - 1, 2 ** 31, 2 ** 32, 2 ** 32 + 1, Number.MAX_SAFE_INTEGER])(
  'the value of %i does not change',
  (integer) => {
    expect(asSmallInteger(integer)).toBe(integer)
  },
)
