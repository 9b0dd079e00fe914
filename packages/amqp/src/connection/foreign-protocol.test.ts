import { expect, test } from 'vitest'
import { foreignProtocol } from './foreign-protocol.ts'

test.each([
  ['1603010000000000', 'TLS'],
  ['1602010000000000', 'unknown, begins with 1602010000000000'],
  ['1003010000000000', 'unknown, begins with 1003010000000000'],
  ['414d515000020000', 'AMQP with version bytes 0 2 0 0'],
])('the first bytes %s are reported as %s', (hex, name) => {
  expect(foreignProtocol(Buffer.from(hex, 'hex'))).toBe(name)
})
