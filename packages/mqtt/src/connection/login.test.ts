import { expect, test } from 'vitest'
import { reasonOf } from '../../test-support/packet-fields.ts'
import { chooseClientId, chooseLogin } from './login.ts'
import { DEFAULT_MQTT_CONFIG } from './mqtt-config.ts'
import { SharedState } from './shared-state.ts'

const password = Buffer.from('secret')

function loginOf(packet, config = {}, mapping?: string) {
  const rules = new SharedState({ ...DEFAULT_MQTT_CONFIG, ...config })
  return chooseLogin({ globalParameter: () => mapping }, rules, { port: 1883 }, packet)
}

test.each([
  ['an empty password', { user: 'ann', password: Buffer.alloc(0) }, {}],
  ['a password but no user name', { password }, {}],
  ['neither credentials nor a certificate', {}, { sslCertLogin: true, allowAnonymous: false }],
  ['neither credentials nor an anonymous user', {}, { anonymousLogin: undefined }],
])('a login with %s is refused', (_, packet, config) => {
  expect(reasonOf(() => loginOf(packet, config))).toBe(0x86)
})

test.each([
  ['{"1883":"plant"}', 'plant'],
  ['{"1883":7}', '/'],
  ['{', '/'],
])('the port mapping %s selects the vhost %s', (mapping, vhost) => {
  expect(loginOf({ user: 'ann', password }, {}, mapping)).toEqual({
    vhost,
    credentials: { user: 'ann', password: 'secret' },
  })
})

test('a client without a certificate chooses its own id, even if certificates determine ids', () => {
  expect(chooseClientId({}, { sslCertClientId: true }, {}, { clientId: 'device' }, 5)).toBe('device')
})

test('a client of MQTT 5.0 is assigned an id even without Clean Start', () => {
  const broker = { services: { secrets: { fill: (bytes) => bytes.fill(7) } } }

  expect(chooseClientId(broker, {}, {}, { clientId: '', cleanStart: false }, 5)).toMatch(/^mqtt-./)
})
