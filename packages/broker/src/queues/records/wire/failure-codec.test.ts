import { expect, test } from 'vitest'
import { decodeFailure, encodeFailure } from './failure-codec.ts'

const FAILURE = { cause: 'storageLimit', limit: 'vhost "ü" is full', queue: { vhost: '\0', name: '","' } }

test('a failure reads as it was written', () => {
  expect(decodeFailure(encodeFailure(FAILURE))).toEqual(FAILURE)
})

test.each(['', '\0', '\0{}', '\0[', '\0["ofALaterVersion"]', '\0["constructor",1,2,3]'])(
  '%j has no known cause',
  (text) => {
    expect(decodeFailure(text)).toEqual({ cause: 'unreported' })
  },
)
