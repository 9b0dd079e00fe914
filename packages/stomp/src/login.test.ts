import { expect, test } from 'vitest'
import { headersOf } from '../test-support/single-node.ts'
import { DEFAULT_STOMP_CONFIG } from './commands/stomp-config.ts'
import { authenticate, negotiateHeartbeats, rabbitmqReading } from './login.ts'

test.each([
  ['CONNECT', '1.2', ' a:b'],
  ['CONNECT', '1.0', 'a:b'],
  ['STOMP', '1.2', undefined],
])('the second reading of a password in %s of STOMP %s is %j', (command, version, passcode) => {
  const frame = { command, headers: headersOf({ passcode: ' a\\cb' }) }

  expect(rabbitmqReading(frame, version)?.get('passcode')).toBe(passcode)
})

test.each(['1000', '1,2,3', '1000,often'])('the heart-beat header %s is refused', (text) => {
  expect(() => negotiateHeartbeats(headersOf({ 'heart-beat': text }))).toThrow('two numbers')
})

const ANN = { login: 'ann', passcode: 'own' }

test.each([
  [{ httpLogin: true }, { isWebSocket: true }, ANN, 'web:upgrade'],
  [{ httpLogin: true }, {}, ANN, 'ann:own'],
  [{ certificateLogin: true }, { tls: { peer: {} } }, {}, 'certificate'],
  [{ certificateLogin: true }, { tls: { peer: {} } }, ANN, 'ann:own'],
  [{ certificateLogin: true }, { tls: {} }, {}, 'guest:guest'],
  [{}, {}, { login: 'guest' }, 'guest:guest'],
])('with %j, the transport %j and the headers %j, the login is %s', (config, facts, headers, login) => {
  const logins = []
  const client = {
    authenticate: (_mechanism, { user, password }) => logins.push(`${user}:${password}`),
    authenticateByCertificate: () => logins.push('certificate'),
  }
  const transport = { facts, httpCredentials: { user: 'web', password: 'upgrade' } }

  authenticate({ login: client }, transport, headersOf(headers), { ...DEFAULT_STOMP_CONFIG, ...config }, () => {})

  expect(logins).toEqual([login])
})

test.each([
  [`${40 * 86_400_000},0`, '0,3456000000'],
  [`0,${'9'.repeat(400)}`, '3162240000000,0'],
])('a heartbeat interval is shortened only beyond a century (%#)', (text, header) => {
  expect(negotiateHeartbeats(headersOf({ 'heart-beat': text })).header).toBe(header)
})
