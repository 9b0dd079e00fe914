import { describe, expect, test } from 'vitest'
import { config, MAIN, problems } from '../../test-support/config-fixture.ts'

const verifying = (group) => `${group}.certfile = /a\n${group}.cacertfile = /ca\n${group}.verify = verify_peer`
const webSocketTls = ({ pluginListeners }) => pluginListeners.find(({ webSocket }) => webSocket?.tls).webSocket.tls

describe.each([
  ['ssl_options', 'listeners.ssl.1', ({ clientTls }) => clientTls],
  ['ssl_options', 'mqtt.listeners.ssl.1', ({ clientTls }) => clientTls],
  ['ssl_options', 'stomp.listeners.ssl.1', ({ clientTls }) => clientTls],
  ['ssl_options', 'stream.listeners.ssl.1', ({ clientTls }) => clientTls],
  ['management.ssl', 'management.ssl.port', ({ https }) => https.tls],
  ['prometheus.ssl', 'prometheus.ssl.port', ({ metricsTls }) => metricsTls.tls],
  ['web_mqtt.ssl', 'web_mqtt.ssl.port', webSocketTls],
  ['web_stomp.ssl', 'web_stomp.ssl.port', webSocketTls],
  ['web_amqp.ssl', 'web_amqp.ssl.port', webSocketTls],
])('%s.verify = verify_peer with %s', (group, port, tlsOf) => {
  const lines = `${port} = 4000\n${verifying(group)}`

  test('requires a client certificate, and has a notice', () => {
    const given = config(lines)
    expect(tlsOf(given).needsCertificate).toBe(true)
    expect(given.notices).toContainEqual(expect.stringContaining(`set ${group}.fail_if_no_peer_cert = false`))
  })

  test('is needed by fail_if_no_peer_cert = true, but not by false', () => {
    const unverified = `${port} = 4000\n${group}.certfile = /a\n${group}.fail_if_no_peer_cert`
    expect(problems(`${unverified} = true`)).toEqual([expect.stringContaining(`needs ${group}.verify = verify_peer`)])
    expect(problems(`${unverified} = false`)).toEqual([])
  })

  test.each([true, false])('follows fail_if_no_peer_cert = %s, without a notice', (needsCertificate) => {
    const given = config(`${lines}\n${group}.fail_if_no_peer_cert = ${needsCertificate}`)
    expect(tlsOf(given)).toMatchObject({ asksCertificate: true, needsCertificate })
    expect(given.notices.join()).not.toContain('verify_peer')
  })
})

test.each([
  ['{verify, verify_peer}', true],
  ['{verify, verify_peer}, {fail_if_no_peer_cert, false}', false],
  ['{verify, verify_none}', false],
])('%s in advanced.config requires a client certificate: %s', (options, needsCertificate) => {
  const advanced = `[{rabbit, [{ssl_options, [{certfile, "/a"}, {cacertfile, "/ca"}, ${options}]}]}].`
  const files = { [MAIN]: 'listeners.ssl.1 = 5671', '/etc/rabbitmq/advanced.config': advanced }
  expect(config({ files }).clientTls.needsCertificate).toBe(needsCertificate)
})

describe.each([
  ['management.ssl.port = 4000', 'management.ssl', 'https'],
  ['management.listener.ssl = true', 'management.ssl', 'https'],
  ['prometheus.ssl.port = 4000', 'prometheus.ssl', 'metricsTls'],
])('%s', (line, group, field) => {
  const shared = `${line}\n${verifying('ssl_options')}\nssl_options.keyfile = /key\nssl_options.password = secret`

  test('inherits the certificate of ssl_options, but does not ask for client certificates', () => {
    const given = config(shared)
    const identity = { certFile: '/a', keyFile: '/key', password: 'secret' }
    expect(given[field].tls).toMatchObject({ ...identity, asksCertificate: false, needsCertificate: false })
    expect(given.warnings).toEqual([])
  })

  test('needs CAs of its own in order to verify clients', () => {
    const verifying = `${shared}\n${group}.verify = verify_peer`
    expect(problems(verifying)).toEqual([`${group}.verify = verify_peer needs ${group}.cacertfile`])
    expect(config(`${verifying}\n${group}.cacertfile = /own-ca`)[field].tls.caCertFile).toBe('/own-ca')
  })

  test('inherits nothing if it has its own certificate', () => {
    const { tls } = config(`${shared}\n${group}.certfile = /own`)[field]
    expect(tls).toMatchObject({ certFile: '/own', keyFile: '/own', password: undefined, caCertFile: undefined })
  })

  test('is named in the error if there is no certificate', () => {
    expect(problems(line)).toEqual([expect.stringContaining(`${line.split(' ')[0]} needs ${group}.certfile`)])
  })
})

const LISTENER = 'listeners.ssl.1 = 5671\nssl_options.certfile = /a'

test.each([
  [true, false, [expect.stringContaining('honor_cipher_order also decides')]],
  [false, true, []],
])('honor_cipher_order = %s is not overridden by honor_ecc_order = %s', (honorsCipherOrder, ecc, warnings) => {
  const lines = `ssl_options.honor_cipher_order = ${honorsCipherOrder}\nssl_options.honor_ecc_order = ${ecc}`
  expect(config(`${LISTENER}\n${lines}`)).toMatchObject({ clientTls: { honorsCipherOrder }, warnings })
})

test.each([
  ['TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384', 'ECDHE-RSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_RSA_WITH_AES_128_CBC_SHA', 'AES128-SHA'],
  ['TLS_AES_256_GCM_SHA384', 'TLS_AES_256_GCM_SHA384'],
])('the cipher suite %s is %s in OpenSSL', (given, name) => {
  const lines = `ssl_options.ciphers.1 = ${given}\nssl_options.ciphers.2 = TLS_RSA_WITH_RC4_128_MD5`
  const warnings = [expect.stringMatching(/ignored: TLS_RSA_WITH_RC4_128_MD5$/)]
  expect(config(`${LISTENER}\n${lines}`)).toMatchObject({ clientTls: { ciphers: [name] }, warnings })
})

test.each([
  [undefined, true],
  ['verify_none', false],
])("with the image's CA file, RABBITMQ_SSL_VERIFY=%s requires a client certificate: %s", (verify, needsCertificate) => {
  const environment = { RABBITMQ_SSL_CERTFILE: '/a', RABBITMQ_SSL_CACERTFILE: '/ca', RABBITMQ_SSL_VERIFY: verify }
  expect(config({ environment }).clientTls.needsCertificate).toBe(needsCertificate)
})

test.each([
  ['DHE-RSA-AES256-GCM-SHA384', 'auto'],
  ['TLS_DHE_RSA_WITH_AES_128_GCM_SHA256', 'auto'],
  ['ECDHE-RSA-AES256-GCM-SHA384', undefined],
])('without dhfile, the cipher suite %s has the DH parameters %s', (name, dhParameters) => {
  const given = config(`${LISTENER}\nssl_options.ciphers.1 = ${name}`)
  expect(given.clientTls.dhParameters).toBe(dhParameters)
  expect(given.warnings).toEqual([])
})
