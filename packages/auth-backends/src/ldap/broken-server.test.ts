import { type AddressInfo, createServer } from 'node:net'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { BackendHarness } from '../../test-support/backend-harness.ts'

/** RFC 4511 §4.2.2: the response to message 2 with the result invalidCredentials (49). */
const REFUSAL = Buffer.from('300c02010261070a013104000400', 'hex')
const RESULT_CODE_AT = 9

/** RFC 4511 §4.14.2: the response to message 2 that accepts StartTLS. */
const TLS_ACCEPTED = Buffer.from('300c02010278070a010004000400', 'hex')

/** The server closes the connection after a response, unless that accepts StartTLS. */
async function backendFor(respond: () => Buffer | undefined, ...lines: readonly string[]): Promise<BackendHarness> {
  const server = createServer((socket) => {
    socket.on('error', () => undefined)
    socket.on('data', () => {
      const response = respond()
      if (response?.includes(TLS_ACCEPTED) === true) socket.write(response)
      else if (response !== undefined) socket.end(response)
    })
  })
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  onTestFinished(() => void server.close())
  const address = ['auth_ldap.servers.1 = 127.0.0.1', `auth_ldap.port = ${(server.address() as AddressInfo).port}`]
  return new BackendHarness(['auth_backends.1 = ldap', ...address, ...lines])
}

test('a damaged response of the LDAP server refuses the login', async () => {
  let response = REFUSAL
  const harness = await backendFor(() => response)
  expect(await harness.outcome('ann', 'secret')).toBe('refused: denied by the LDAP server')
  const edit = fc.tuple(fc.nat(REFUSAL.length - 1), fc.integer({ min: 1, max: 255 }), fc.nat(REFUSAL.length + 20))
  for (const [at, byte, length] of await fc.sample(edit, { seed: 1, numRuns: 300 })) {
    response = Buffer.from(REFUSAL.subarray(0, length))
    if (at !== RESULT_CODE_AT) response[at] = byte
    expect(await harness.outcome('ann', 'secret'), response.toString('hex')).toContain('refused')
  }
})

test('a server that never responds refuses every login within the timeout', async () => {
  const harness = await backendFor(() => undefined, 'auth_ldap.timeout = 100', 'auth_ldap.connection_pool_size = 1')
  const outcomes = await Promise.all(Array.from({ length: 5 }, () => harness.outcome('ann', 'secret')))
  expect(new Set(outcomes)).toEqual(new Set(['refused: the LDAP request failed']))
  expect(harness.logged.join()).toContain('connection_pool_size')
})

test.each([
  ['a silent TLS handshake', '', 'Connection timeout'],
  ['the start of an unencrypted message', '307f', 'unexpected data before the TLS handshake'],
])('%s after StartTLS refuses the login', async (_, extra, reason) => {
  const responses = [Buffer.concat([TLS_ACCEPTED, Buffer.from(extra, 'hex')])]
  const harness = await backendFor(() => responses.shift(), 'auth_ldap.use_starttls = true', 'auth_ldap.timeout = 2000')
  expect(await harness.outcome('ann', 'secret')).toBe('refused: the LDAP request failed')
  expect(harness.logged.join()).toContain(reason)
})
