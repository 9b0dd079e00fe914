import { expect, test } from 'vitest'
import { config, MAIN } from '../../test-support/config-fixture.ts'

const notices = (given) => config(given).notices.filter((notice) => notice.includes('metrics'))
const withPlugins = (list) => ({ files: { [MAIN]: '', '/etc/rabbitmq/enabled_plugins': list } })

test.each([
  ['no configuration', ''],
  ['only a port', 'prometheus.tcp.port = 9419'],
  ['other plugins', withPlugins('[rabbitmq_management].')],
])('with %s, the metrics port is limited to loopback, and has a notice', (_name, given) => {
  expect(config(given)).toMatchObject({ metricsHost: '127.0.0.1', warnings: [] })
  expect(notices(given)).toEqual([expect.stringContaining('set prometheus.tcp.ip')])
})

test.each([
  ['an address', 'prometheus.tcp.ip = 0.0.0.0', '0.0.0.0'],
  ['a listener', 'prometheus.tcp.listener = 10.0.0.1:9419', '10.0.0.1'],
  ['authentication', 'prometheus.authentication.enabled = true', undefined],
  ['the plugin in a file', withPlugins('[rabbitmq_prometheus].'), undefined],
  ['the plugin in a variable', { environment: { RABBITMQ_ENABLED_PLUGINS: 'rabbitmq_prometheus' } }, undefined],
  ['the image', { environment: { WARREN_VOLUME: '/absent/volume' } }, undefined],
])('%s opens the metrics port to other machines', (_name, given, metricsHost) => {
  expect(config(given)).toMatchObject({ metricsHost })
  expect(notices(given)).toEqual([])
})

test.each(['prometheus.tcp.port = none', 'prometheus.ssl.port = 15691\nprometheus.ssl.certfile = /a'])(
  'there is no notice if the plain port is closed (%#)',
  (lines) => {
    expect(notices(lines)).toEqual([])
  },
)
