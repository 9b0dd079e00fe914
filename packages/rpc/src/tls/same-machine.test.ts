import { expect, test } from 'vitest'
import { isSameMachine } from './same-machine.ts'

test.each([
  ['127.0.0.1', '127.0.1.1', true],
  ['::ffff:127.0.0.1', '::ffff:127.0.1.1', true],
  ['::1', '2001:db8::1', true],
  ['10.0.0.1', '10.0.0.1', true],
  ['10.0.0.2', '10.0.0.1', false],
  ['::ffff:10.0.0.127', '::ffff:10.0.0.1', false],
  ['::1:2', '::1:3', false],
  [undefined, undefined, false],
])('a connection between %s and %s stays on the machine: %s', (remoteAddress, localAddress, isLocal) => {
  expect(isSameMachine({ remoteAddress, localAddress })).toBe(isLocal)
})
