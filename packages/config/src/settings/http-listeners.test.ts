import { expect, test } from 'vitest'
import { advanced, config, problems } from '../../test-support/config-fixture.ts'

test('additional listeners are read from keys and from Erlang terms', () => {
  const expected = [{ host: '10.0.0.5', port: 1 }]
  expect([...config('management.listeners.tcp.a = 10.0.0.5:1').httpListeners.values()]).toEqual(expected)
  const terms = advanced('{rabbitmq_prometheus, [{tcp_listeners, [{"10.0.0.5", 1}]}]}')
  expect([...config(terms).metricsListeners.values()]).toEqual(expected)
})

test('an additional metrics port without an address is on loopback, unless the endpoint needs a login', () => {
  const line = 'prometheus.listeners.tcp.a = 1\n'
  expect(config(line).metricsListeners.get('a').host).toBe('127.0.0.1')
  expect(config(`${line}prometheus.authentication.enabled = true`).metricsListeners.get('a').host).toBeUndefined()
})

test.each([
  ['management', 'https', 15_671],
  ['prometheus', 'metricsTls', 15_691],
])('an additional TLS listener of %s has the options and the restrictions of its group', (prefix, field, port) => {
  const line = `${prefix}.listeners.ssl.a = 1\n`
  expect(problems(line)).toEqual([expect.stringContaining(`${prefix}.listeners.ssl.a needs ${prefix}.ssl.certfile`)])
  expect(config(`${line}ssl_options.certfile = /a`)[field].addresses).toMatchObject([{ port: 1 }])

  const own = `${line}${prefix}.ssl.certfile = /a\n${prefix}.ssl.verify = verify_peer\n`
  expect(config(own)[field]).toMatchObject({ addresses: [{ port }, { port: 1 }], tls: { needsCertificate: true } })
  expect(problems(`${own}${prefix}.ssl.cacerts.1 = x`)).toEqual([expect.stringContaining('is not supported')])
})
